# A cluster of three agents on one Docker host. docs/docker.md says how to get the image, and how to create the files
# cluster.key, view.token and .env beside this file. KEY_GID in .env is the group that can read the other two files.
#
# To change a flag, edit this file, and run `docker compose up -d` again. Compose gives each new container the volume of
# the container that it replaces, so the store and the registrations survive. After `docker compose down`, only `ui`
# gets its volume back, and the other agents copy the store from `ui`. `docker compose down --volumes` erases the store.
#
# All agents share one read-only key file, so `selkie keys` cannot change their key. Instead, edit cluster.key in the
# three passes of docs/key-rotation.md, and run `docker compose restart` after each pass.
name: selkie

services:
  # The agent that serves the web UI, at http://127.0.0.1:9746/.
  ui:
    image: selkie
    pull_policy: never
    restart: unless-stopped
    command:
      - agent
      - --name=ui
      - --key=/run/secrets/key
      - --cluster=demo
      - --join=ui,agent
      # A published port does not arrive on the container's loopback address, so the UI needs a token.
      - --http=0.0.0.0:9746
      - --http-view-token=/run/secrets/view-token
    ports: ["127.0.0.1:9746:9746"]
    group_add: ["${KEY_GID:-65532}"]
    secrets: [key, view-token]
    volumes: ["state:/var/lib/selkie"] # a named volume keeps the store through `docker compose down`

  # Any number of further agents. They must not share a volume, so each gets the anonymous volume of the image.
  agent:
    image: selkie
    pull_policy: never
    restart: unless-stopped
    command:
      - agent
      - --key=/run/secrets/key
      - --cluster=demo
      - --join=ui,agent
    group_add: ["${KEY_GID:-65532}"]
    secrets: [key]
    # `ui` stops last, and so sees these agents leave. Otherwise it would report them as failed after its next start.
    depends_on: [ui]
    deploy:
      replicas: 2

secrets:
  key:
    file: cluster.key
  view-token:
    file: view.token

volumes:
  state:
