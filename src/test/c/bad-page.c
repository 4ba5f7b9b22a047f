/*
 * With LD_PRELOAD, a read fails with EIO if it touches the page of BAD_PAGE_FILE that holds the byte at BAD_PAGE_OFFSET.
 * As on a worn card, the fault follows the file when it is renamed, and spares a new file of the same name.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define PAGE_BYTES 4096

static struct stat bad;
static off64_t page;

__attribute__((constructor)) static void find_page(void) {
    /* The file stays open, so that no other file gets its inode. */
    if (fstat(open(getenv("BAD_PAGE_FILE"), O_PATH), &bad) != 0) {
        abort();
    }
    page = atoll(getenv("BAD_PAGE_OFFSET")) / PAGE_BYTES * PAGE_BYTES;
}

static int fails(int file, size_t count, const off64_t *given) {
    struct stat status;
    if (fstat(file, &status) != 0 || status.st_ino != bad.st_ino || status.st_dev != bad.st_dev) {
        return 0;
    }
    off64_t offset = given ? *given : lseek64(file, 0, SEEK_CUR);
    if (offset >= page + PAGE_BYTES || offset + (off64_t) count <= page) {
        return 0;
    }
    errno = EIO;
    return 1;
}

ssize_t pread64(int file, void *buffer, size_t count, off64_t offset) {
    return fails(file, count, &offset) ? -1 : syscall(SYS_pread64, file, buffer, count, offset);
}

ssize_t read(int file, void *buffer, size_t count) {
    return fails(file, count, NULL) ? -1 : syscall(SYS_read, file, buffer, count);
}
