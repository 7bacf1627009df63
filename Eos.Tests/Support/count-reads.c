/* A library for LD_PRELOAD that adds the bytes read from replicas, their checksums and packs to the 64-bit counter in
   the file $READ_COUNTER. Unlike /proc/PID/io, it leaves out databases, pipes and /proc. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static uint64_t *counter;

__attribute__((constructor)) static void map_counter(void) {
    int file = open(getenv("READ_COUNTER"), O_RDWR);
    counter = mmap(NULL, sizeof *counter, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    close(file);
}

static int is_stored_data(int file) {
    char link[32], path[4096] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    return readlink(link, path, sizeof path - 1) > 0 && (strstr(path, "/000000") || strstr(path, "/.eospacks/"));
}

ssize_t pread64(int file, void *buffer, size_t size, off64_t offset) {
    ssize_t count = syscall(SYS_pread64, file, buffer, size, offset);
    if (count > 0 && is_stored_data(file))
        __atomic_add_fetch(counter, count, __ATOMIC_RELAXED);
    return count;
}
