# docker compose -f docker/compose.yaml up
#
# The three volumes are an example. For real data, put each one on its own disk.
services:
  holdall:
    build:
      context: ..
      dockerfile: docker/Dockerfile
    image: holdall:latest
    command: ["serve"]
    environment:
      # A variable and no arguments, so that `holdall doctor` and `holdall check` in the container know the volumes too.
      - HOLDALL_VOLUMES=/volumes/{1...3}
      # Root credentials from your shell. If they are not set, the first start generates them and prints them once in the log.
      - HOLDALL_ACCESS_KEY
      - HOLDALL_SECRET_KEY
    ports:
      - "127.0.0.1:9000:9000"
      - "127.0.0.1:9001:9001"
      # The console, the page for people.
      - "127.0.0.1:9002:9002"
    volumes:
      - disk1:/volumes/1
      - disk2:/volumes/2
      - disk3:/volumes/3
      # The server remembers here which volumes it used, and refuses to start when all of them are missing.
      - state:/var/lib/holdall
    # Time for running requests to finish before the server is killed.
    stop_grace_period: 40s
    restart: unless-stopped

volumes:
  disk1:
  disk2:
  disk3:
  state:
