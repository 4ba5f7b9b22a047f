/*
 * Emulates a device whose flush takes FLUSH_MS, for LD_PRELOAD. One flush runs at a time. With FLUSH_MERGE=1, it serves every
 * caller that was waiting when it began, as the kernel's flush merging does. With 0, each caller needs a flush of its own.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static long begun, ended, tickets;

static int flush(const char *function, int fd) {
    pthread_mutex_lock(&lock);
    long mine = atoi(getenv("FLUSH_MERGE")) ? begun + 1 : ++tickets;
    while (ended < mine) {
        if (begun > ended || begun + 1 != mine) {
            pthread_cond_wait(&changed, &lock);
            continue;
        }
        begun++;
        pthread_mutex_unlock(&lock);
        usleep(atoi(getenv("FLUSH_MS")) * 1000);
        pthread_mutex_lock(&lock);
        ended++;
        pthread_cond_broadcast(&changed);
    }
    pthread_mutex_unlock(&lock);
    return ((int (*)(int)) dlsym(RTLD_NEXT, function))(fd);
}

int fsync(int fd) { return flush("fsync", fd); }

int fdatasync(int fd) { return flush("fdatasync", fd); }
