# bash completion for skep. Generated from the command table; do not edit.
# To use it: source <(skep completion bash)

# Puts together what bash split at = and : as well: words, count.
_skep_glue() {
  local glue='' piece i
  words=()
  count=0
  for ((i = 0; i <= COMP_CWORD; i++)); do
    piece=${COMP_WORDS[i]}
    case $piece in
    [=:]*) glue=1 ;;
    *) [[ $glue ]] && glue=2 ;;
    esac
    if [[ $glue ]]; then
      words[count - 1]+=$piece
      [[ $glue == 2 ]] && glue=''
    else
      words[count++]=$piece
    fi
  done
}

# What skep itself offers: names that exist now, with what each is. Fails where it cannot.
_skep_live() {
  local answer line value start=${words[count - 1]} piece=${COMP_WORDS[COMP_CWORD]}
  answer=$("${COMP_WORDS[0]}" __complete -- "${words[@]:1:count-1}" 2>/dev/null) || return
  case $piece in
  [=:]) piece='' ;;
  esac
  start=${start%"$piece"}
  while IFS= read -r line; do
    value=${line%%$'\t'*}
    if [[ -z $value || $value == :files ]]; then
      continue
    fi
    value=${value#"$start"}
    # a list is for reading, else the word must be the word
    if [[ $COMP_TYPE == 63 && $line == *$'\t'* ]]; then
      printf -v value '%-20s (%s)' "$value" "${line#*$'\t'}"
    fi
    COMPREPLY+=("$value")
  done <<<"$answer"
  if [[ ${#COMPREPLY[@]} -eq 1 ]]; then
    COMPREPLY=("${COMPREPLY[0]%% *}")
    if [[ ${COMPREPLY[0]} == *= ]] && type compopt >/dev/null 2>&1; then
      compopt -o nospace 2>/dev/null
    fi
  elif [[ " ${words[*]}" == *' --to'* ]] && type compopt >/dev/null 2>&1; then
    # releases come newest first
    compopt -o nosort 2>/dev/null
  fi
  return 0
}

_skep() {
  local current command='' choices='' flags='--help -h' takes='' stops='' given=0
  local words count piece next
  COMPREPLY=()
  _skep_glue
  if _skep_live; then
    return
  fi
  COMPREPLY=()
  current=${words[count - 1]}
  next=1
  if ((count > 2)); then
    command=${words[1]}
    next=2
    case $command in
    bootstrap | certificate | compose | config | context | env | image | ingress | job | maintenance | middleware | network | node | registry | route | secret | service | stack | swarm | user | volume)
      if ((count > 3)); then
        command+=" ${words[2]}"
        next=3
      fi
      ;;
    esac
  fi
  case $command in
  '')
    choices='bootstrap certificate compose config context env image ingress job maintenance middleware network node registry route secret service stack swarm user volume backup changes completion cp daemon dash demo dial-stdio doctor down events exec forward info install logs ps rehearse releases restart rollback run scale start stats status stop top uninstall up version why'
    flags='--context --require-quorum --help -h --version -v --command -c --file -f --keep-going --ascii'
    ;;
  bootstrap)
    choices='add adopt apply check init plan reboot replace reset resume rm schema status'
    ;;
  certificate)
    choices='add ca import inspect ls rm'
    ;;
  compose)
    choices='attach build commit config cp create down events exec export fetch images install kill logs ls pause port ps pull push replace restart rm run scale start stats stop top uninstall unpause up version volumes wait'
    ;;
  config)
    choices='create inspect ls rm update'
    ;;
  context)
    choices='create disconnect ls rm show update use'
    ;;
  env)
    choices='import ls rm set'
    ;;
  image)
    choices='ls prune push rm'
    ;;
  ingress)
    choices='inspect ls test'
    ;;
  job)
    choices='ls run'
    ;;
  maintenance)
    choices='ls off on'
    ;;
  middleware)
    choices='import inspect ls rm'
    ;;
  network)
    choices='connect create disconnect inspect ls prune rm'
    ;;
  node)
    choices='activate demote df drain forget inspect label ls pause promote ps rm update wait'
    ;;
  registry)
    choices='login logout ls'
    ;;
  route)
    choices='inspect logs ls'
    ;;
  secret)
    choices='create inspect ls rm update'
    ;;
  service)
    choices='create edit exec inspect logs ls ps purge-logs restart revisions rm rollback scale start stop update wait why'
    ;;
  stack)
    choices='config deploy diff ls ps revisions rm rollback services wait'
    ;;
  swarm)
    choices='init join join-token leave readdress status ca unlock unlock-key update recover transfer-leader backup restore'
    ;;
  user)
    choices='add ls rm'
    ;;
  volume)
    choices='backup create home inspect ls mv old-copies promote prune restic restore rm snapshots update verify'
    ;;
  'bootstrap add')
    flags='--cluster --swarm --ssh-config --identity -i --host-keys --password-stdin --allow-even --install-docker --open-firewall --encrypt --yes -y --jar --runtime --format --role --label --verbose --dry-run --help'
    takes=' --cluster --swarm --ssh-config --identity -i --host-keys --jar --runtime --format --role --label '
    ;;
  'bootstrap adopt')
    flags='--cluster --file -f --swarm --ssh-config --identity -i --host-keys --password-stdin --allow-even --install-docker --open-firewall --encrypt --yes -y --jar --runtime --format --verbose --dry-run --default-addr-pool --default-addr-pool-mask-length --help'
    takes=' --cluster --file -f --swarm --ssh-config --identity -i --host-keys --jar --runtime --format --default-addr-pool --default-addr-pool-mask-length '
    ;;
  'bootstrap apply')
    flags='--cluster --file -f --swarm --ssh-config --identity -i --host-keys --password-stdin --allow-even --install-docker --open-firewall --encrypt --yes -y --jar --runtime --format --verbose --dry-run --keep --default-addr-pool --default-addr-pool-mask-length --help'
    takes=' --cluster --file -f --swarm --ssh-config --identity -i --host-keys --jar --runtime --format --keep --default-addr-pool --default-addr-pool-mask-length '
    ;;
  'bootstrap check')
    flags='--cluster --file -f --swarm --ssh-config --identity -i --host-keys --password-stdin --allow-even --install-docker --open-firewall --encrypt --yes -y --jar --runtime --format --default-addr-pool --default-addr-pool-mask-length --help'
    takes=' --cluster --file -f --swarm --ssh-config --identity -i --host-keys --jar --runtime --format --default-addr-pool --default-addr-pool-mask-length '
    ;;
  'bootstrap init')
    flags='--cluster --swarm --identity -i --install-docker --default-addr-pool --default-addr-pool-mask-length --help'
    takes=' --cluster --swarm --identity -i --default-addr-pool --default-addr-pool-mask-length '
    ;;
  'bootstrap plan')
    flags='--cluster --file -f --swarm --ssh-config --identity -i --host-keys --password-stdin --allow-even --install-docker --open-firewall --encrypt --yes -y --jar --runtime --format --exit-code --default-addr-pool --default-addr-pool-mask-length --help'
    takes=' --cluster --file -f --swarm --ssh-config --identity -i --host-keys --jar --runtime --format --default-addr-pool --default-addr-pool-mask-length '
    ;;
  'bootstrap reboot')
    flags='--cluster --swarm --ssh-config --identity -i --host-keys --password-stdin --yes -y --format --if-required --balancer-wait --ignore-clusters --timeout --dry-run --help'
    takes=' --cluster --swarm --ssh-config --identity -i --host-keys --format --balancer-wait --timeout '
    ;;
  'bootstrap replace')
    flags='--cluster --swarm --ssh-config --identity -i --host-keys --password-stdin --install-docker --open-firewall --encrypt --yes -y --jar --runtime --format --move-volumes --verbose --dry-run --help'
    takes=' --cluster --swarm --ssh-config --identity -i --host-keys --jar --runtime --format '
    ;;
  'bootstrap reset')
    flags='--cluster --file -f --swarm --ssh-config --identity -i --host-keys --password-stdin --allow-even --install-docker --yes -y --jar --format --verbose --host --confirm --help'
    takes=' --cluster --file -f --swarm --ssh-config --identity -i --host-keys --jar --format --host --confirm '
    ;;
  'bootstrap resume')
    flags='--cluster --file -f --swarm --ssh-config --identity -i --host-keys --password-stdin --allow-even --install-docker --open-firewall --encrypt --yes -y --jar --runtime --format --verbose --dry-run --help'
    takes=' --cluster --file -f --swarm --ssh-config --identity -i --host-keys --jar --runtime --format '
    ;;
  'bootstrap rm')
    flags='--cluster --swarm --ssh-config --identity -i --host-keys --password-stdin --yes -y --format --node --force --move-volumes --verbose --dry-run --help'
    takes=' --cluster --swarm --ssh-config --identity -i --host-keys --format --node '
    ;;
  'bootstrap schema')
    flags='--help'
    ;;
  'bootstrap status')
    flags='--cluster --file -f --swarm --ssh-config --identity -i --host-keys --password-stdin --allow-even --install-docker --yes -y --jar --format --help'
    takes=' --cluster --file -f --swarm --ssh-config --identity -i --host-keys --jar --format '
    ;;
  'certificate add')
    flags='--help'
    ;;
  'certificate ca')
    flags='--help'
    ;;
  'certificate import')
    flags='--help'
    ;;
  'certificate inspect')
    flags='--format -f --help'
    takes=' --format -f '
    ;;
  'certificate ls')
    flags='--filter -f --format --quiet -q --help'
    takes=' --filter -f --format '
    ;;
  'certificate rm')
    flags='--help'
    ;;
  'compose attach')
    flags='--all-resources --ansi --compatibility --confirm --detach-keys --dry-run --env-file --file -f --index --no-ansi --no-stdin --parallel --profile --progress --project-directory --project-name -p --sig-proxy --verbose --help'
    takes=' --ansi --confirm --detach-keys --env-file --file -f --index --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose build')
    flags='--all-resources --ansi --build-arg --build-on --builder --compatibility --compress --confirm --dry-run --env-file --file -f --force-rm --no-ansi --no-cache --no-rm --parallel --profile --progress --project-directory --project-name -p --pull --quiet -q --ssh --verbose --with-dependencies --help'
    takes=' --ansi --build-arg --build-on --builder --confirm --env-file --file -f --parallel --profile --progress --project-directory --project-name -p --ssh --memory -m --provenance --sbom '
    ;;
  'compose commit')
    flags='--all-resources --ansi --author -a --change -c --compatibility --confirm --dry-run --env-file --file -f --index --message -m --no-ansi --parallel --pause -p --profile --progress --project-directory --project-name --verbose --help'
    takes=' --ansi --author -a --change -c --confirm --env-file --file -f --index --message -m --parallel --profile --progress --project-directory --project-name '
    ;;
  'compose config')
    flags='--all-resources --ansi --compatibility --dry-run --env-file --environment --file -f --format --hash --images --networks --no-ansi --no-interpolate --output -o --parallel --profile --profiles --progress --project-directory --project-name -p --quiet -q --services --verbose --volumes --help'
    takes=' --ansi --env-file --file -f --format --hash --output -o --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose cp')
    flags='--all --all-resources --ansi --archive -a --compatibility --confirm --dry-run --env-file --file -f --follow-link -L --index --no-ansi --parallel --profile --progress --project-directory --project-name -p --verbose --help'
    takes=' --ansi --confirm --env-file --file -f --index --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose create')
    flags='--all-resources --ansi --build --build-on --change-value --compatibility --confirm --detach -d --dry-run --empty-volume --env-file --exit-code --file -f --force-recreate --format --ignore-clusters --images-from --in-place --keep-data --keep-value --movable --no-ansi --no-backups --no-build --no-deps --no-in-place --no-recreate --parallel --profile --progress --project-directory --project-name -p --pull --quiet-pull --remove-orphans --reset --restore --restore-at --restore-from --restore-member --restore-skip --scale --send --share-data --start-empty --use-directory --use-file --use-stored --verbose --wait --with-registry-auth --yes -y --help'
    takes=' --ansi --build-on --change-value --confirm --empty-volume --env-file --file -f --format --images-from --keep-value --parallel --profile --progress --project-directory --project-name -p --pull --restore-at --restore-from --restore-member --restore-skip --scale --send --use-file --use-stored '
    ;;
  'compose down')
    flags='--all-resources --ansi --compatibility --confirm --dry-run --env-file --file -f --no-ansi --no-wait --parallel --profile --progress --project-directory --project-name -p --purge --remove-orphans --rmi --timeout -t --verbose --volumes -v --yes -y --help'
    takes=' --ansi --confirm --env-file --file -f --parallel --profile --progress --project-directory --project-name -p --rmi --timeout -t '
    ;;
  'compose events')
    flags='--all-resources --ansi --compatibility --dry-run --env-file --file -f --json --no-ansi --parallel --profile --progress --project-directory --project-name -p --since --until --verbose --help'
    takes=' --ansi --env-file --file -f --parallel --profile --progress --project-directory --project-name -p --since --until '
    ;;
  'compose exec')
    flags='--all-resources --ansi --compatibility --confirm --detach -d --dry-run --env -e --env-file --file -f --index --interactive -i --no-TTY --no-ansi --no-tty -T --parallel --profile --progress --project-directory --project-name -p --tty -t --user -u --verbose --workdir -w --help'
    takes=' --ansi --confirm --env -e --env-file --file -f --index --parallel --profile --progress --project-directory --project-name -p --user -u --workdir -w '
    stops='1'
    ;;
  'compose export')
    flags='--all-resources --ansi --compatibility --confirm --dry-run --env-file --file -f --index --no-ansi --output -o --parallel --profile --progress --project-directory --project-name -p --verbose --help'
    takes=' --ansi --confirm --env-file --file -f --index --output -o --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose fetch')
    flags='--all-resources --ansi --compatibility --confirm --dry-run --env-file --file -f --no-ansi --parallel --profile --progress --project-directory --project-name -p --to --verbose --help'
    takes=' --ansi --confirm --env-file --file -f --parallel --profile --progress --project-directory --project-name -p --to '
    ;;
  'compose images')
    flags='--all-resources --ansi --compatibility --dry-run --env-file --file -f --format --no-ansi --parallel --profile --progress --project-directory --project-name -p --quiet -q --verbose --help'
    takes=' --ansi --env-file --file -f --format --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose install')
    flags='--docker-group --system --help'
    ;;
  'compose kill')
    flags='--all-resources --ansi --compatibility --confirm --dry-run --env-file --file -f --no-ansi --parallel --profile --progress --project-directory --project-name -p --signal -s --verbose --help'
    takes=' --ansi --confirm --env-file --file -f --parallel --profile --progress --project-directory --project-name -p --signal -s '
    ;;
  'compose logs')
    flags='--all-resources --ansi --compatibility --dry-run --env-file --file --follow -f --grep --index --no-ansi --no-color --no-log-prefix --parallel --pretty --profile --progress --project-directory --project-name -p --since --tail -n --timestamps -t --until --verbose --help'
    takes=' --ansi --env-file --file --grep --index --parallel --profile --progress --project-directory --project-name -p --since --tail -n --until '
    ;;
  'compose ls')
    flags='--all -a --all-resources --ansi --compatibility --dry-run --env-file --file -f --filter --format --no-ansi --parallel --profile --progress --project-directory --project-name -p --quiet -q --verbose --help'
    takes=' --ansi --env-file --file -f --filter --format --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose pause')
    flags='--all-resources --ansi --compatibility --confirm --dry-run --env-file --file -f --no-ansi --parallel --profile --progress --project-directory --project-name -p --verbose --help'
    takes=' --ansi --confirm --env-file --file -f --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose port')
    flags='--all-resources --ansi --compatibility --dry-run --env-file --file -f --index --no-ansi --parallel --profile --progress --project-directory --project-name -p --protocol --verbose --help'
    takes=' --ansi --env-file --file -f --index --parallel --profile --progress --project-directory --project-name -p --protocol '
    ;;
  'compose ps')
    flags='--all -a --all-resources --ansi --compatibility --dry-run --env-file --file -f --filter --format --no-ansi --no-trunc --orphans --parallel --profile --progress --project-directory --project-name -p --quiet -q --services --status --verbose --help'
    takes=' --ansi --env-file --file -f --filter --format --parallel --profile --progress --project-directory --project-name -p --status '
    ;;
  'compose pull')
    flags='--all-resources --ansi --compatibility --confirm --dry-run --env-file --file -f --ignore-buildable --ignore-pull-failures --include-deps --no-ansi --no-parallel --parallel --policy --profile --progress --project-directory --project-name -p --quiet -q --verbose --help'
    takes=' --ansi --confirm --env-file --file -f --parallel --policy --profile --progress --project-directory --project-name -p '
    ;;
  'compose push')
    flags='--all-resources --ansi --compatibility --dry-run --env-file --file -f --ignore-push-failures --include-deps --no-ansi --parallel --profile --progress --project-directory --project-name -p --quiet -q --verbose --help'
    takes=' --ansi --env-file --file -f --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose replace')
    flags='--all-resources --ansi --compatibility --confirm --dry-run --env-file --file -f --no-ansi --parallel --profile --progress --project-directory --project-name -p --verbose --yes -y --help'
    takes=' --ansi --confirm --env-file --file -f --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose restart')
    flags='--all-resources --ansi --compatibility --confirm --dry-run --env-file --file -f --no-ansi --no-deps --parallel --profile --progress --project-directory --project-name -p --timeout -t --verbose --help'
    takes=' --ansi --confirm --env-file --file -f --parallel --profile --progress --project-directory --project-name -p --timeout -t '
    ;;
  'compose rm')
    flags='--all-resources --ansi --compatibility --confirm --dry-run --env-file --file --force -f --no-ansi --parallel --profile --progress --project-directory --project-name -p --stop -s --verbose --volumes -v --help'
    takes=' --ansi --confirm --env-file --file --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose run')
    flags='--all-resources --ansi --build --build-on --cap-add --cap-drop --change-value --compatibility --confirm --detach -d --dry-run --empty-volume --entrypoint --env -e --env-file --env-from-file --file -f --in-place --interactive -i --keep-data --keep-value --label -l --name --no-TTY --no-ansi --no-backups --no-deps --no-in-place --no-tty -T --parallel --profile --progress --project-directory --project-name --publish -p --pull --quiet -q --quiet-build --quiet-pull --remove-orphans --rm --send --service-ports -P --start-empty --tty -t --use-aliases --use-file --use-stored --user -u --verbose --volume -v --with-registry-auth --workdir -w --yes -y --help'
    takes=' --ansi --build-on --cap-add --cap-drop --change-value --confirm --empty-volume --entrypoint --env -e --env-file --env-from-file --file -f --keep-value --label -l --name --parallel --profile --progress --project-directory --project-name --publish -p --pull --send --use-file --use-stored --user -u --volume -v --workdir -w '
    stops='1'
    ;;
  'compose scale')
    flags='--all-resources --ansi --change-value --compatibility --confirm --dry-run --env-file --file -f --keep-value --no-ansi --no-deps --parallel --profile --progress --project-directory --project-name -p --use-file --use-stored --verbose --help'
    takes=' --ansi --change-value --confirm --env-file --file -f --keep-value --parallel --profile --progress --project-directory --project-name -p --use-file --use-stored '
    ;;
  'compose start')
    flags='--all-resources --ansi --compatibility --confirm --dry-run --env-file --file -f --no-ansi --parallel --profile --progress --project-directory --project-name -p --verbose --wait --wait-timeout --help'
    takes=' --ansi --confirm --env-file --file -f --parallel --profile --progress --project-directory --project-name -p --wait-timeout '
    ;;
  'compose stats')
    flags='--all -a --all-resources --ansi --compatibility --dry-run --env-file --file -f --format --no-ansi --no-stream --no-trunc --parallel --profile --progress --project-directory --project-name -p --verbose --help'
    takes=' --ansi --env-file --file -f --format --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose stop')
    flags='--all-resources --ansi --compatibility --confirm --dry-run --env-file --file -f --no-ansi --parallel --profile --progress --project-directory --project-name -p --timeout -t --verbose --help'
    takes=' --ansi --confirm --env-file --file -f --parallel --profile --progress --project-directory --project-name -p --timeout -t '
    ;;
  'compose top')
    flags='--all-resources --ansi --compatibility --dry-run --env-file --file -f --no-ansi --parallel --profile --progress --project-directory --project-name -p --verbose --help'
    takes=' --ansi --env-file --file -f --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose uninstall')
    flags='--system --help'
    ;;
  'compose unpause')
    flags='--all-resources --ansi --compatibility --confirm --dry-run --env-file --file -f --no-ansi --parallel --profile --progress --project-directory --project-name -p --verbose --help'
    takes=' --ansi --confirm --env-file --file -f --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose up')
    flags='--abort-on-container-exit --abort-on-container-failure --all-resources --always-recreate-deps --ansi --attach --attach-dependencies --build --build-on --canary --canary-share --change-value --compatibility --confirm --detach -d --dry-run --empty-volume --env-file --exit-code --exit-code-from --file -f --force-recreate --format --ignore-clusters --images-from --in-place --interrupt --keep-data --keep-value --menu --movable --no-ansi --no-attach --no-backups --no-build --no-color --no-deps --no-in-place --no-log-prefix --no-recreate --no-start --parallel --profile --progress --project-directory --project-name -p --pull --quiet-build --quiet-pull --remove-orphans --renew-anon-volumes -V --reset --restore --restore-at --restore-from --restore-member --restore-skip --scale --send --share-data --start-empty --timeout -t --timestamps --use-directory --use-file --use-stored --verbose --wait --wait-timeout --with-registry-auth --yes -y --help'
    takes=' --ansi --attach --build-on --canary --canary-share --change-value --confirm --empty-volume --env-file --exit-code-from --file -f --format --images-from --keep-value --no-attach --parallel --profile --progress --project-directory --project-name -p --pull --restore-at --restore-from --restore-member --restore-skip --scale --send --timeout -t --use-file --use-stored --wait-timeout '
    ;;
  'compose version')
    flags='--all-resources --ansi --compatibility --dry-run --env-file --file --format -f --no-ansi --parallel --profile --progress --project-directory --project-name -p --short --verbose --help'
    takes=' --ansi --env-file --file --format -f --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose volumes')
    flags='--all-resources --ansi --compatibility --dry-run --env-file --file -f --format --no-ansi --parallel --profile --progress --project-directory --project-name -p --quiet -q --verbose --help'
    takes=' --ansi --env-file --file -f --format --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'compose wait')
    flags='--all-resources --ansi --compatibility --confirm --down-project --dry-run --env-file --file -f --no-ansi --parallel --profile --progress --project-directory --project-name -p --verbose --help'
    takes=' --ansi --confirm --env-file --file -f --parallel --profile --progress --project-directory --project-name -p '
    ;;
  'config create')
    flags='--label -l --template-driver --help'
    takes=' --label -l --template-driver --driver '
    ;;
  'config inspect')
    flags='--format -f --pretty --help'
    takes=' --format -f '
    ;;
  'config ls')
    flags='--filter -f --format --quiet -q --help'
    takes=' --filter -f --format '
    ;;
  'config rm')
    flags='--help'
    ;;
  'config update')
    flags='--confirm --detach -d --dry-run --no-wait --quiet -q --roll --timeout --yes -y --help'
    takes=' --confirm --timeout '
    ;;
  'context create')
    flags='--host --identity -i --keep-connection --ssh-config --jump --help'
    takes=' --host --identity -i --ssh-config --jump --description --docker --from '
    ;;
  'context disconnect')
    flags='--help'
    ;;
  'context ls')
    flags='--format --quiet -q --help'
    takes=' --format '
    ;;
  'context rm')
    flags='--help'
    ;;
  'context show')
    flags='--help'
    ;;
  'context update')
    flags='--keep-connection --help'
    takes=' --description --docker '
    ;;
  'context use')
    flags='--help'
    ;;
  'env import')
    flags='--confirm --dry-run --file -f --interrupt --no-wait --project-directory --project-name -p --quiet -q --timeout --yes -y --help'
    takes=' --confirm --file -f --project-directory --project-name -p --timeout '
    ;;
  'env ls')
    flags='--file -f --format --project-directory --project-name -p --quiet -q --show-values --help'
    takes=' --file -f --format --project-directory --project-name -p '
    ;;
  'env rm')
    flags='--confirm --dry-run --file -f --interrupt --no-wait --project-directory --project-name -p --quiet -q --timeout --yes -y --help'
    takes=' --confirm --file -f --project-directory --project-name -p --timeout '
    ;;
  'env set')
    flags='--confirm --dry-run --file -f --interrupt --no-wait --project-directory --project-name -p --quiet -q --timeout --yes -y --help'
    takes=' --confirm --file -f --project-directory --project-name -p --timeout '
    ;;
  'image ls')
    flags='--format --quiet -q --help'
    takes=' --format --filter '
    ;;
  'image prune')
    flags='--dry-run --force -f --help'
    takes=' --filter '
    ;;
  'image push')
    flags='--dry-run --input -i --help'
    takes=' --input -i --platform '
    ;;
  'image rm')
    flags='--dry-run --force -f --help'
    ;;
  'ingress inspect')
    flags='--format -f --pretty --help'
    takes=' --format -f '
    ;;
  'ingress ls')
    flags='--format --quiet -q --help'
    takes=' --format '
    ;;
  'ingress test')
    flags='--format --timeout --help'
    takes=' --format --timeout '
    ;;
  'job ls')
    flags='--filter -f --format --quiet -q --help'
    takes=' --filter -f --format '
    ;;
  'job run')
    flags='--confirm --detach -d --dry-run --no-wait --project-name -p --quiet -q --timeout --yes -y --help'
    takes=' --confirm --project-name -p --timeout '
    ;;
  'maintenance ls')
    flags='--format --quiet -q --help'
    takes=' --format '
    ;;
  'maintenance off')
    flags='--confirm --dry-run --file -f --project-directory --project-name -p --timeout --yes -y --help'
    takes=' --confirm --file -f --project-directory --project-name -p --timeout '
    ;;
  'maintenance on')
    flags='--allow --confirm --dry-run --file -f --message -m --project-directory --project-name -p --retry-after --timeout --yes -y --help'
    takes=' --allow --confirm --file -f --message -m --project-directory --project-name -p --retry-after --timeout '
    ;;
  'middleware import')
    flags='--help'
    ;;
  'middleware inspect')
    flags='--format -f --help'
    takes=' --format -f '
    ;;
  'middleware ls')
    flags='--format --quiet -q --help'
    takes=' --format '
    ;;
  'middleware rm')
    flags='--help'
    ;;
  'network connect')
    flags='--alias --confirm --ip --ip6 --yes -y --help'
    takes=' --alias --confirm --ip --ip6 --driver-opt --gw-priority --link --link-local-ip '
    ;;
  'network create')
    flags='--attachable --driver -d --dry-run --gateway --internal --ip-range --ipv6 --label --opt -o --subnet --help'
    takes=' --driver -d --gateway --ip-range --label --opt -o --subnet --aux-address --config-from --ipam-driver --ipam-opt --scope '
    ;;
  'network disconnect')
    flags='--confirm --force -f --yes -y --help'
    takes=' --confirm '
    ;;
  'network inspect')
    flags='--format -f --verbose -v --help'
    takes=' --format -f '
    ;;
  'network ls')
    flags='--filter -f --format --no-trunc --quiet -q --help'
    takes=' --filter -f --format '
    ;;
  'network prune')
    flags='--filter --force -f --help'
    takes=' --filter '
    ;;
  'network rm')
    flags='--dry-run --force -f --help'
    ;;
  'node activate')
    flags='--dry-run --help'
    ;;
  'node demote')
    flags='--dry-run --yes -y --help'
    ;;
  'node df')
    flags='--format --help'
    takes=' --format '
    ;;
  'node drain')
    flags='--deadline --dry-run --ignore-clusters --move-volumes --wait --yes -y --help'
    takes=' --deadline '
    ;;
  'node forget')
    flags='--dry-run --help'
    ;;
  'node inspect')
    flags='--format -f --pretty --help'
    takes=' --format -f '
    ;;
  'node label')
    flags='--dry-run --yes -y --help'
    ;;
  'node ls')
    flags='--filter -f --format --quiet -q --help'
    takes=' --filter -f --format '
    ;;
  'node pause')
    flags='--dry-run --help'
    ;;
  'node promote')
    flags='--dry-run --yes -y --help'
    ;;
  'node ps')
    flags='--filter -f --format --no-resolve --no-trunc --quiet -q --time --help'
    takes=' --filter -f --format --time '
    ;;
  'node rm')
    flags='--dry-run --force -f --help'
    ;;
  'node update')
    flags='--availability --dry-run --label-add --label-rm --role --yes -y --help'
    takes=' --availability --label-add --label-rm --role '
    ;;
  'node wait')
    flags='--for --timeout --help'
    takes=' --for --timeout '
    ;;
  'registry login')
    flags='--dry-run --password-stdin --username -u --help'
    takes=' --username -u '
    ;;
  'registry logout')
    flags='--dry-run --help'
    ;;
  'registry ls')
    flags='--format --help'
    takes=' --format '
    ;;
  'route inspect')
    flags='--format -f --pretty --help'
    takes=' --format -f '
    ;;
  'route logs')
    flags='--follow -f --format --since --tail -n --help'
    takes=' --format --since --tail -n '
    ;;
  'route ls')
    flags='--format --quiet -q --help'
    takes=' --format '
    ;;
  'secret create')
    flags='--label -l --template-driver --help'
    takes=' --label -l --template-driver --driver '
    ;;
  'secret inspect')
    flags='--format -f --pretty --help'
    takes=' --format -f '
    ;;
  'secret ls')
    flags='--filter -f --format --quiet -q --help'
    takes=' --filter -f --format '
    ;;
  'secret rm')
    flags='--help'
    ;;
  'secret update')
    flags='--confirm --detach -d --dry-run --no-wait --quiet -q --roll --timeout --yes -y --help'
    takes=' --confirm --timeout '
    ;;
  'service create')
    flags='--annotation --blkio-weight --blkio-weight-device --cap-add --cap-drop --cgroup-parent --cgroupns --config --confirm --constraint --container-label --cpu-period --cpu-quota --cpu-rt-period --cpu-rt-runtime --cpu-shares --cpuset-cpus --cpuset-mems --detach -d --device --device-cgroup-rule --device-read-bps --device-read-iops --device-write-bps --device-write-iops --dns --dns-option --dns-search --domainname --dry-run --endpoint-mode --entrypoint --env -e --env-file --generic-resource --gpus --group --health-cmd --health-interval --health-retries --health-start-interval --health-start-period --health-timeout --host --hostname --init --ipc --label -l --limit-cpu --limit-memory --limit-pids --log-driver --log-opt --max-concurrent --memory-swap --memory-swappiness --mode --mount --name --network --no-healthcheck --no-resolve-image --no-wait --oom-kill-disable --oom-score-adj --pid --placement-pref --privileged --publish -p --pull --quiet -q --read-only --replicas --replicas-max-per-node --reserve-cpu --reserve-memory --restart-condition --restart-delay --restart-max-attempts --restart-window --rollback-delay --rollback-failure-action --rollback-max-failure-ratio --rollback-monitor --rollback-order --rollback-parallelism --runtime --schedule --schedule-timezone --secret --security-opt --shm-size --stop-grace-period --stop-signal --storage-opt --sysctl --time-limit --timeout --tty -t --ulimit --update-delay --update-failure-action --update-max-failure-ratio --update-monitor --update-order --update-parallelism --user -u --userns --uts --volume-writers --with-registry-auth --workdir -w --yes -y --help'
    takes=' --annotation --blkio-weight --blkio-weight-device --cap-add --cap-drop --cgroup-parent --cgroupns --config --confirm --constraint --container-label --cpu-period --cpu-quota --cpu-rt-period --cpu-rt-runtime --cpu-shares --cpuset-cpus --cpuset-mems --device --device-cgroup-rule --device-read-bps --device-read-iops --device-write-bps --device-write-iops --dns --dns-option --dns-search --domainname --endpoint-mode --entrypoint --env -e --env-file --generic-resource --gpus --group --health-cmd --health-interval --health-retries --health-start-interval --health-start-period --health-timeout --host --hostname --ipc --label -l --limit-cpu --limit-memory --limit-pids --log-driver --log-opt --max-concurrent --memory-swap --memory-swappiness --mode --mount --name --network --oom-score-adj --pid --placement-pref --publish -p --pull --replicas --replicas-max-per-node --reserve-cpu --reserve-memory --restart-condition --restart-delay --restart-max-attempts --restart-window --rollback-delay --rollback-failure-action --rollback-max-failure-ratio --rollback-monitor --rollback-order --rollback-parallelism --runtime --schedule --schedule-timezone --secret --security-opt --shm-size --stop-grace-period --stop-signal --storage-opt --sysctl --time-limit --timeout --ulimit --update-delay --update-failure-action --update-max-failure-ratio --update-monitor --update-order --update-parallelism --user -u --userns --uts --volume-writers --workdir -w --credential-spec --isolation '
    stops='1'
    ;;
  'service edit')
    flags='--confirm --detach -d --no-wait --quiet -q --timeout --yes -y --help'
    takes=' --confirm --timeout '
    ;;
  'service exec')
    flags='--confirm --env -e --interactive -i --no-tty -T --tty -t --user -u --workdir -w --yes -y --help'
    takes=' --confirm --env -e --user -u --workdir -w --env-file --detach-keys '
    stops='1'
    ;;
  'service inspect')
    flags='--format -f --pretty --help'
    takes=' --format -f '
    ;;
  'service logs')
    flags='--all -a --details --follow -f --format --grep --no-resolve --no-task-ids --no-trunc --pretty --raw --since --tail -n --timestamps -t --until --help'
    takes=' --format --grep --since --tail -n --until '
    ;;
  'service ls')
    flags='--filter -f --format --quiet -q --help'
    takes=' --filter -f --format '
    ;;
  'service ps')
    flags='--filter -f --format --no-resolve --no-trunc --quiet -q --time --help'
    takes=' --filter -f --format --time '
    ;;
  'service purge-logs')
    flags='--all --dry-run --help'
    ;;
  'service restart')
    flags='--confirm --detach -d --dry-run --ignore-clusters --no-wait --timeout --yes -y --help'
    takes=' --confirm --timeout '
    ;;
  'service revisions')
    flags='--format --help'
    takes=' --format '
    ;;
  'service rm')
    flags='--dry-run --help'
    ;;
  'service rollback')
    flags='--confirm --detach -d --dry-run --no-wait --quiet -q --timeout --to --yes -y --help'
    takes=' --confirm --timeout --to '
    ;;
  'service scale')
    flags='--confirm --detach -d --dry-run --no-wait --timeout --yes -y --help'
    takes=' --confirm --timeout '
    ;;
  'service start')
    flags='--confirm --detach -d --dry-run --no-wait --timeout --yes -y --help'
    takes=' --confirm --timeout '
    ;;
  'service stop')
    flags='--confirm --detach -d --dry-run --no-wait --timeout --yes -y --help'
    takes=' --confirm --timeout '
    ;;
  'service update')
    flags='--annotation-add --annotation-rm --args --blkio-weight --blkio-weight-device-add --blkio-weight-device-rm --cap-add --cap-drop --cgroup-parent --cgroupns --config-add --config-rm --confirm --constraint-add --constraint-rm --container-label-add --container-label-rm --cpu-period --cpu-quota --cpu-rt-period --cpu-rt-runtime --cpu-shares --cpuset-cpus --cpuset-mems --detach -d --device-add --device-cgroup-rule-add --device-cgroup-rule-rm --device-read-bps-add --device-read-bps-rm --device-read-iops-add --device-read-iops-rm --device-rm --device-write-bps-add --device-write-bps-rm --device-write-iops-add --device-write-iops-rm --dns-add --dns-option-add --dns-option-rm --dns-rm --dns-search-add --dns-search-rm --domainname --dry-run --endpoint-mode --entrypoint --env-add --env-rm --force --generic-resource-add --generic-resource-rm --gpus --group-add --group-rm --health-cmd --health-interval --health-retries --health-start-interval --health-start-period --health-timeout --host-add --host-rm --hostname --image --init --ipc --label-add --label-rm --limit-cpu --limit-memory --limit-pids --log-driver --log-opt --max-concurrent --memory-swap --memory-swappiness --mount-add --mount-rm --network-add --network-rm --no-healthcheck --no-resolve-image --no-wait --oom-kill-disable --oom-score-adj --pid --placement-pref-add --placement-pref-rm --privileged --publish-add --publish-rm --pull --quiet -q --read-only --replicas --replicas-max-per-node --reserve-cpu --reserve-memory --restart-condition --restart-delay --restart-max-attempts --restart-window --rollback-delay --rollback-failure-action --rollback-max-failure-ratio --rollback-monitor --rollback-order --rollback-parallelism --runtime --schedule --schedule-timezone --secret-add --secret-rm --security-opt-add --security-opt-rm --shm-size --stop-grace-period --stop-signal --storage-opt-add --storage-opt-rm --sysctl-add --sysctl-rm --time-limit --timeout --tty -t --ulimit-add --ulimit-rm --update-delay --update-failure-action --update-max-failure-ratio --update-monitor --update-order --update-parallelism --user -u --userns --uts --volume-writers --with-registry-auth --workdir -w --yes -y --help'
    takes=' --annotation-add --annotation-rm --args --blkio-weight --blkio-weight-device-add --blkio-weight-device-rm --cap-add --cap-drop --cgroup-parent --cgroupns --config-add --config-rm --confirm --constraint-add --constraint-rm --container-label-add --container-label-rm --cpu-period --cpu-quota --cpu-rt-period --cpu-rt-runtime --cpu-shares --cpuset-cpus --cpuset-mems --device-add --device-cgroup-rule-add --device-cgroup-rule-rm --device-read-bps-add --device-read-bps-rm --device-read-iops-add --device-read-iops-rm --device-rm --device-write-bps-add --device-write-bps-rm --device-write-iops-add --device-write-iops-rm --dns-add --dns-option-add --dns-option-rm --dns-rm --dns-search-add --dns-search-rm --domainname --endpoint-mode --entrypoint --env-add --env-rm --generic-resource-add --generic-resource-rm --gpus --group-add --group-rm --health-cmd --health-interval --health-retries --health-start-interval --health-start-period --health-timeout --host-add --host-rm --hostname --image --ipc --label-add --label-rm --limit-cpu --limit-memory --limit-pids --log-driver --log-opt --max-concurrent --memory-swap --memory-swappiness --mount-add --mount-rm --network-add --network-rm --oom-score-adj --pid --placement-pref-add --placement-pref-rm --publish-add --publish-rm --pull --replicas --replicas-max-per-node --reserve-cpu --reserve-memory --restart-condition --restart-delay --restart-max-attempts --restart-window --rollback-delay --rollback-failure-action --rollback-max-failure-ratio --rollback-monitor --rollback-order --rollback-parallelism --runtime --schedule --schedule-timezone --secret-add --secret-rm --security-opt-add --security-opt-rm --shm-size --stop-grace-period --stop-signal --storage-opt-add --storage-opt-rm --sysctl-add --sysctl-rm --time-limit --timeout --ulimit-add --ulimit-rm --update-delay --update-failure-action --update-max-failure-ratio --update-monitor --update-order --update-parallelism --user -u --userns --uts --volume-writers --workdir -w --credential-spec --isolation '
    ;;
  'service wait')
    flags='--quiet -q --timeout --help'
    takes=' --timeout '
    ;;
  'service why')
    flags='--format --help'
    takes=' --format '
    ;;
  'stack config')
    flags='--compose-file -c --env-file --profile --help'
    takes=' --compose-file -c --env-file --profile '
    ;;
  'stack deploy')
    flags='--compose-file -c --detach -d --dry-run --env-file --interrupt --no-wait --profile --prune --quiet -q --resolve-image --timeout --with-registry-auth --help'
    takes=' --compose-file -c --env-file --profile --resolve-image --timeout '
    ;;
  'stack diff')
    flags='--compose-file -c --env-file --exit-code --profile --resolve-image --prune --help'
    takes=' --compose-file -c --env-file --profile --resolve-image '
    ;;
  'stack ls')
    flags='--format --help'
    takes=' --format '
    ;;
  'stack ps')
    flags='--filter -f --format --no-resolve --no-trunc --quiet -q --time --help'
    takes=' --filter -f --format --time '
    ;;
  'stack revisions')
    flags='--format --help'
    takes=' --format '
    ;;
  'stack rm')
    flags='--detach -d --no-wait --timeout --help'
    takes=' --timeout '
    ;;
  'stack rollback')
    flags='--detach -d --dry-run --format --ignore-clusters --no-wait --quiet -q --timeout --to --yes -y --help'
    takes=' --format --timeout --to '
    ;;
  'stack services')
    flags='--filter -f --format --quiet -q --help'
    takes=' --filter -f --format '
    ;;
  'stack wait')
    flags='--quiet -q --revision --timeout --help'
    takes=' --revision --timeout '
    ;;
  'swarm init')
    flags='--advertise-addr --autolock --availability --cert-expiry --data-path-addr --data-path-port --default-addr-pool --default-addr-pool-mask-length --dispatcher-heartbeat --dry-run --encrypt --force-new-cluster --ingress-deadline --ingress-grace --listen-addr --no-service --task-history-limit --help'
    takes=' --advertise-addr --availability --cert-expiry --data-path-addr --data-path-port --default-addr-pool --default-addr-pool-mask-length --dispatcher-heartbeat --ingress-deadline --ingress-grace --listen-addr --task-history-limit --external-ca --max-snapshots --snapshot-interval '
    ;;
  'swarm join')
    flags='--advertise-addr --availability --data-path-addr --dry-run --listen-addr --no-service --token --help'
    takes=' --advertise-addr --availability --data-path-addr --listen-addr --token '
    ;;
  'swarm join-token')
    choices='worker manager'
    flags='--dry-run --quiet -q --rotate --help'
    ;;
  'swarm leave')
    flags='--confirm --dry-run --force -f --yes -y --help'
    takes=' --confirm '
    ;;
  'swarm readdress')
    flags='--advertise-addr --data-path-addr --force -f --manager --help'
    takes=' --advertise-addr --data-path-addr --manager '
    ;;
  'swarm status')
    flags='--format -f --help'
    takes=' --format -f '
    ;;
  'swarm ca')
    flags='--ca-cert --ca-key --cert-expiry --detach -d --dry-run --no-wait --quiet -q --rotate --timeout --help'
    takes=' --ca-cert --ca-key --cert-expiry --timeout --external-ca '
    ;;
  'swarm unlock')
    flags='--dry-run --help'
    ;;
  'swarm unlock-key')
    flags='--dry-run --quiet -q --rotate --help'
    ;;
  'swarm update')
    flags='--acme-ca --acme-eab-key --acme-eab-kid --acme-email --acme-host-check --acme-url --autolock --cert-expiry --default-addr-pool --default-addr-pool-mask-length --detach -d --dispatcher-heartbeat --dry-run --encrypt --encrypt-ports --ingress-deadline --ingress-grace --metrics-addr --no-wait --proxy-protocol-from --socket-access --task-history-limit --trusted-proxies --webhook --worker-access --help'
    takes=' --acme-ca --acme-eab-key --acme-eab-kid --acme-email --acme-url --cert-expiry --default-addr-pool --default-addr-pool-mask-length --dispatcher-heartbeat --ingress-deadline --ingress-grace --metrics-addr --proxy-protocol-from --socket-access --task-history-limit --trusted-proxies --webhook --worker-access --external-ca --max-snapshots --snapshot-interval '
    ;;
  'swarm recover')
    flags='--advertise-addr --confirm --dry-run --from --yes -y --help'
    takes=' --advertise-addr --confirm --from '
    ;;
  'swarm transfer-leader')
    flags='--dry-run --help'
    ;;
  'swarm backup')
    flags='--keep --key-file --known-hosts-secret --passphrase-file --password-secret --repo --resume-retention --s3-key-id-secret --s3-key-secret --s3-region --schedule --ssh-key-secret --timezone --help'
    takes=' --keep --key-file --known-hosts-secret --passphrase-file --password-secret --repo --s3-key-id-secret --s3-key-secret --s3-region --schedule --ssh-key-secret --timezone '
    ;;
  'swarm restore')
    flags='--advertise-addr --dry-run --key-file --listen-addr --no-service --passphrase-file --repo --snapshot --help'
    takes=' --advertise-addr --key-file --listen-addr --passphrase-file --repo --snapshot '
    ;;
  'user add')
    flags='--dry-run --expires --host --image --key --network --port --role --stack --help'
    takes=' --expires --host --image --key --network --port --role --stack '
    ;;
  'user ls')
    flags='--format --quiet -q --help'
    takes=' --format '
    ;;
  'user rm')
    flags='--dry-run --key --help'
    takes=' --key '
    ;;
  'volume backup')
    flags='--cancel --command --confirm --copy --keep --known-hosts-secret --load-command --max-pause --password-secret --repo --resume-retention --s3-key-id-secret --s3-key-secret --s3-region --schedule --service --ssh-key-secret --timeout --timezone --yes -y --help'
    takes=' --command --confirm --copy --keep --known-hosts-secret --load-command --max-pause --password-secret --repo --s3-key-id-secret --s3-key-secret --s3-region --schedule --service --ssh-key-secret --timeout --timezone '
    ;;
  'volume create')
    flags='--driver -d --dry-run --label --node --opt -o --scratch --help'
    takes=' --driver -d --label --node --opt -o --availability --group --limit-bytes --required-bytes --scope --secret --sharing --topology-preferred --topology-required --type '
    ;;
  'volume home')
    flags='--confirm --dry-run --empty --service --yes -y --help'
    takes=' --confirm --service '
    ;;
  'volume inspect')
    flags='--format -f --pretty --help'
    takes=' --format -f '
    ;;
  'volume ls')
    flags='--filter -f --format --quiet -q --help'
    takes=' --filter -f --format '
    ;;
  'volume mv')
    flags='--cancel --confirm --detach -d --dry-run --format --from --no-wait --timeout --yes -y --help'
    takes=' --confirm --format --from --timeout '
    ;;
  'volume old-copies')
    flags='--format --help'
    takes=' --format '
    ;;
  'volume promote')
    flags='--confirm --copy --detach -d --dry-run --format --from --no-wait --timeout --yes -y --help'
    takes=' --confirm --copy --format --from --timeout '
    ;;
  'volume prune')
    flags='--copy --diverged --dry-run --force -f --yes -y --help'
    takes=' --copy --filter '
    ;;
  'volume restic')
    flags='--confirm --known-hosts-secret --password-secret --repo --s3-key-id-secret --s3-key-secret --s3-region --ssh-key-secret --yes -y --help'
    takes=' --confirm --known-hosts-secret --password-secret --repo --s3-key-id-secret --s3-key-secret --s3-region --ssh-key-secret '
    stops='1'
    ;;
  'volume restore')
    flags='--confirm --from --known-hosts-secret --node --output -o --password-secret --repo --s3-key-id-secret --s3-key-secret --s3-region --snapshot --ssh-key-secret --yes -y --help'
    takes=' --confirm --from --known-hosts-secret --node --output -o --password-secret --repo --s3-key-id-secret --s3-key-secret --s3-region --snapshot --ssh-key-secret '
    ;;
  'volume rm')
    flags='--confirm --dry-run --force -f --node --yes -y --help'
    takes=' --confirm --node '
    ;;
  'volume snapshots')
    flags='--all -a --format --known-hosts-secret --node --password-secret --quiet -q --repo --s3-key-id-secret --s3-key-secret --s3-region --ssh-key-secret --help'
    takes=' --format --known-hosts-secret --node --password-secret --repo --s3-key-id-secret --s3-key-secret --s3-region --ssh-key-secret '
    ;;
  'volume update')
    flags='--confirm --dry-run --label-add --label-rm --max-pause --scratch --standby --yes -y --help'
    takes=' --confirm --label-add --label-rm --max-pause --standby --availability '
    ;;
  'volume verify')
    flags='--command --confirm --known-hosts-secret --password-secret --repo --s3-key-id-secret --s3-key-secret --s3-region --schedule --service --ssh-key-secret --timeout --yes -y --help'
    takes=' --command --confirm --known-hosts-secret --password-secret --repo --s3-key-id-secret --s3-key-secret --s3-region --schedule --service --ssh-key-secret --timeout '
    ;;
  'backup')
    flags='--confirm --file -f --format --keep --known-hosts-file --max-pause --no-wait --password-file --project-directory --project-name -p --repo --s3-key-file --s3-key-id-file --s3-region --schedule --setup --ssh-key-file --verify --write --yes -y --help'
    takes=' --confirm --file -f --format --keep --known-hosts-file --max-pause --password-file --project-directory --project-name -p --repo --s3-key-file --s3-key-id-file --s3-region --schedule --ssh-key-file '
    ;;
  'changes')
    flags='--format --project-name -p --since --tail -n --help'
    takes=' --format --project-name -p --since --tail -n '
    ;;
  'completion')
    choices='bash zsh fish'
    flags='--help'
    ;;
  'cp')
    flags='--confirm --follow-link -L --project-name -p --yes -y --help'
    takes=' --confirm --project-name -p '
    ;;
  'daemon')
    flags='--help'
    stops='1'
    ;;
  'dash')
    flags='--ascii --at --read-only --help'
    takes=' --at '
    ;;
  'demo')
    flags='--docker --help'
    stops='1'
    ;;
  'dial-stdio')
    flags='--help'
    ;;
  'doctor')
    flags='--format --help'
    takes=' --format '
    ;;
  'down')
    flags='--confirm --dry-run --env-file --file -f --no-wait --profile --project-directory --project-name -p --remove-orphans --stop-timeout -t --timeout --volumes -v --yes -y --help'
    takes=' --confirm --env-file --file -f --profile --project-directory --project-name -p --stop-timeout -t --timeout --rmi '
    ;;
  'events')
    flags='--filter --follow -f --format --since --until --help'
    takes=' --filter --format --since --until '
    ;;
  'exec')
    flags='--confirm --env -e --interactive -i --no-tty -T --project-name -p --tty -t --user -u --workdir -w --yes -y --help'
    takes=' --confirm --env -e --project-name -p --user -u --workdir -w --env-file --detach-keys '
    stops='1'
    ;;
  'forward')
    flags='--project-name -p --help'
    takes=' --project-name -p '
    ;;
  'info')
    flags='--format -f --help'
    takes=' --format -f '
    ;;
  'install')
    flags='--prefix --jar --service --with-java --dry-run --help'
    takes=' --prefix --jar '
    ;;
  'logs')
    flags='--all -a --details --follow -f --format --grep --no-resolve --no-task-ids --no-trunc --pretty --project-name -p --raw --since --tail -n --timestamps -t --until --help'
    takes=' --format --grep --project-name -p --since --tail -n --until '
    ;;
  'ps')
    flags='--all -a --filter -f --format --no-resolve --no-trunc --project-name -p --quiet -q --time --help'
    takes=' --filter -f --format --project-name -p --time '
    ;;
  'rehearse')
    flags='--drain --fail-on --format --only --help'
    takes=' --fail-on --format --only '
    ;;
  'releases')
    flags='--file -f --format --project-directory --project-name -p --help'
    takes=' --file -f --format --project-directory --project-name -p '
    ;;
  'restart')
    flags='--confirm --detach -d --dry-run --ignore-clusters --no-wait --project-name -p --timeout --yes -y --help'
    takes=' --confirm --project-name -p --timeout '
    ;;
  'rollback')
    flags='--confirm --detach -d --dry-run --file -f --format --ignore-clusters --no-wait --project-directory --project-name -p --quiet -q --timeout --to --yes -y --help'
    takes=' --confirm --file -f --format --project-directory --project-name -p --timeout --to '
    ;;
  'run')
    flags='--confirm --entrypoint --env -e --interactive -i --no-tty -T --project-name -p --rm --tty -t --timeout --user -u --with-registry-auth --workdir -w --yes -y --help'
    takes=' --confirm --entrypoint --env -e --project-name -p --timeout --user -u --workdir -w '
    stops='1'
    ;;
  'scale')
    flags='--confirm --detach -d --dry-run --no-wait --project-name -p --timeout --yes -y --help'
    takes=' --confirm --project-name -p --timeout '
    ;;
  'start')
    flags='--confirm --detach -d --dry-run --no-wait --project-name -p --timeout --yes -y --help'
    takes=' --confirm --project-name -p --timeout '
    ;;
  'stats')
    flags='--format --project-name -p --since --until --help'
    takes=' --format --project-name -p --since --until '
    ;;
  'status')
    flags='--all -a --format --project-name -p --help'
    takes=' --format --project-name -p '
    ;;
  'stop')
    flags='--confirm --detach -d --dry-run --no-wait --project-name -p --timeout --yes -y --help'
    takes=' --confirm --project-name -p --timeout '
    ;;
  'top')
    flags='--ascii --at --read-only --help'
    takes=' --at '
    ;;
  'uninstall')
    flags='--dry-run --prefix --purge --yes -y --help'
    takes=' --prefix '
    ;;
  'up')
    flags='--build-on --canary --confirm --dry-run --env-file --exit-code --file -f --force-recreate --format --no-build --no-deps --no-wait --profile --project-name -p --pull --quiet -q --remove-orphans --timeout --yes -y --change-value --keep-value --use-file --use-stored --images-from --keep-data --no-backups --share-data --start-empty --in-place --movable --no-in-place --use-directory --empty-volume --restore --restore-at --restore-from --restore-member --restore-skip --build --canary-share --detach -d --ignore-clusters --interrupt --progress --project-directory --reset --send --wait --with-registry-auth --help'
    takes=' --build-on --canary --confirm --env-file --file -f --format --profile --project-name -p --pull --timeout --change-value --keep-value --use-file --use-stored --images-from --empty-volume --restore-at --restore-from --restore-member --restore-skip --canary-share --progress --project-directory --send --scale '
    ;;
  'version')
    flags='--format -f --help'
    takes=' --format -f '
    ;;
  'why')
    flags='--format --project-name -p --help'
    takes=' --format --project-name -p '
    ;;
  *) return ;;
  esac
  for ((; next < count - 1; next++)); do
    piece=${words[next]}
    case $piece in
    --) return ;;
    -*) [[ $takes == *" $piece "* ]] && ((++next)) ;;
    *) ((++given)) ;;
    esac
  done
  # a flag's value, or words that belong to somebody else
  if ((next > count - 1)) || [[ $stops && $given -gt 0 ]]; then
    return
  fi
  case $current in
  -*) choices=$flags ;;
  esac
  # shellcheck disable=SC2207
  COMPREPLY=($(compgen -W "$choices" -- "$current"))
}
complete -o bashdefault -o default -F _skep skep
