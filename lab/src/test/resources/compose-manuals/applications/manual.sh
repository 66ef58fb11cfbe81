#!/bin/bash
# manual.sh APPLICATION: its life as a vendor's manual has it, with nothing in it for skep. REGISTRY has the images.
set -euxo pipefail
application=$1
image=$REGISTRY/apps/$application

# A helper container in the project's network.
request() { docker run --rm --network "${application}_default" "$REGISTRY/test/nginx" wget -qO- "$@"; }

eventually() {
  for _ in $(seq 60); do
    if "$@"; then return; fi
    sleep 3
  done
  docker compose logs --tail 30
  return 1
}

write_data() {
  case $application in
  gitea)
    request app:3000/api/v1/version &&
      docker compose exec -T app gitea admin user create --username precious --password example-password --email a@example.test
    ;;
  wordpress)
    request --post-data 'weblog_title=precious&user_name=admin&admin_email=a@example.test&admin_password=example&admin_password2=example&pw_weak=1' \
      'app/wp-admin/install.php?step=2' | grep 'Success!' >/dev/null
    ;;
  rabbitmq)
    request --header 'Content-Type: application/json' --post-data '{"vhosts": [{"name": "precious"}]}' \
      http://admin:example@app:15672/api/definitions
    ;;
  esac
}

has_data() {
  case $application in
  gitea) request app:3000/api/v1/users/precious ;;
  wordpress) request app/ ;;
  rabbitmq) request http://admin:example@app:15672/api/vhosts ;;
  esac | grep precious >/dev/null
}

# The vendor moves the tag.
release() {
  docker pull -q "$image"
  docker create --name "release-$application" "$image"
  docker commit -c "ENV RELEASE=$1" "release-$application" "$image:next"
  docker rm -v "release-$application"
  docker tag "$image:next" "$image:stable"
  docker push -q "$image:stable"
  docker rmi "$image:next"
}

release 1
mkdir -p "/srv/$application/data"
cd "/srv/$application"
cp "/srv/manuals/applications/$application.yaml" compose.yaml
if [[ $application == gitea ]]; then chown 1000:1000 data; fi
docker compose up -d
eventually write_data
eventually has_data

docker compose down
tar --numeric-owner -cf "/srv/$application.tar" .
docker compose down -v
rm -rf ./*

tar --numeric-owner -xpf "/srv/$application.tar"
docker compose up -d
eventually has_data

release 2
docker compose pull
docker compose up -d
[[ $(docker exec "$application-app-1" printenv RELEASE) == 2 ]]
eventually has_data
docker compose down
