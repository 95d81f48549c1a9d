// Stands in for ffmpeg. Its answer is a BMP of one pixel: white if ATTEMPT succeeds, and else black.
#include <arpa/inet.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

int reaches(int kind, int port) {
    struct sockaddr_in address = {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}};
    return connect(socket(AF_INET, kind, 0), (struct sockaddr *)&address, sizeof address) == 0;
}

int forks(void) {
    pid_t child = fork();
    if (child == 0) _exit(0);
    return child > 0;
}

int main(void) {
    struct rlimit limit;
    getrlimit(RLIMIT_CPU, &limit);
    unsigned words[] = {58, 0, 54, 40, 1, 1, 24 << 16 | 1, 0, 4, 0, 0, 0, 0, (ATTEMPT) ? 0xffffff : 0};
    return write(1, "BM", 2) < 0 || write(1, words, sizeof words) < 0;
}
