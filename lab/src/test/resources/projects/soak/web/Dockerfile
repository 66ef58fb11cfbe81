ARG REGISTRY
FROM $REGISTRY/test/nginx
COPY version /version
