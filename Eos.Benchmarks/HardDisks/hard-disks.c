/* Preloaded into a node, this library makes folders behave like hard disks. HARD_DISKS names a table of their rules
   and counters, which SimulatedHardDisks.cs changes while the node runs. Each disk has one head and no cache, and
   serves reads, writes and syncs in the order of their arrival. Names, inodes and the disk's label count as cached. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define MAX_DISKS 64
#define SECOND 1000000000LL

enum call { READ, WRITE, SYNC };
enum condition { WORKING, HANGING, FAILING };

/* A row of the table. Times are in nanoseconds, and a rate of 0 turns the head's delays off. */
static struct disk {
    _Atomic int64_t root_length, condition, seek_time, sync_time, rate, bytes_read, bytes_written, faulted_calls;
    _Atomic int64_t read_time; /* Delays each read without using the head, so that reads overlap as on an SSD. */
    char root[4024];
} *disks;

static struct head {
    ino_t file;
    int64_t offset, free_at;
} heads[MAX_DISKS];

static pthread_mutex_t heads_lock = PTHREAD_MUTEX_INITIALIZER;

__attribute__((constructor)) static void map_table(void)
{
    const char *path = getenv("HARD_DISKS");
    if (!path) return;
    int table = open(path, O_RDWR | O_CLOEXEC);
    disks = mmap(NULL, MAX_DISKS * sizeof *disks, PROT_READ | PROT_WRITE, MAP_SHARED, table, 0);
    if (disks == MAP_FAILED)
    {
        perror(path);
        _exit(1);
    }
    close(table);
}

static int is_label(const char *name)
{
    return !strcmp(name, "/.eosfsid") || !strcmp(name, "/.eosfsuuid") || !strcmp(name, "/.eosstore");
}

/* Returns NULL if the call reaches no simulated disk. */
static struct disk *find_disk(int file, enum call call)
{
    char link[32], path[4096];
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    ssize_t length = disks ? readlink(link, path, sizeof path - 1) : -1;
    if (length < 0) return NULL;
    path[length] = 0;

    for (struct disk *disk = disks; disk < disks + MAX_DISKS && disk->root_length; disk++)
    {
        const char *name = path + disk->root_length;
        if (!strncmp(path, disk->root, disk->root_length) && (*name == '/' || !*name))
            return call == READ && is_label(name) ? NULL : disk;
    }
    return NULL;
}

/* Reserves the head's next free time, so that a thread which wakes up late does not delay the calls behind it. */
static void use_head(struct disk *disk, enum call call, int file, int64_t offset, int64_t bytes)
{
    struct stat status;
    int64_t rate = disk->rate;
    if (!rate || fstat(file, &status)) return;

    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    int64_t end = time.tv_sec * SECOND + time.tv_nsec;

    pthread_mutex_lock(&heads_lock);
    struct head *head = &heads[disk - disks];
    if (end < head->free_at) end = head->free_at;
    if (call == SYNC) end += disk->sync_time;
    else if (head->file != status.st_ino || head->offset != offset) end += disk->seek_time;
    end += bytes * SECOND / rate;
    *head = (struct head){call == SYNC ? 0 : status.st_ino, offset + bytes, end};
    pthread_mutex_unlock(&heads_lock);

    time = (struct timespec){end / SECOND, end % SECOND};
    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL) == EINTR) continue;
}

static long simulate(enum call call, long number, int file, const void *buffer, size_t count, off64_t offset)
{
    struct disk *disk = find_disk(file, call);
    if (disk && disk->condition != WORKING)
    {
        disk->faulted_calls++;
        while (disk->condition == HANGING) usleep(50000);
        if (disk->condition == FAILING)
        {
            errno = EIO;
            return -1;
        }
    }

    long result = syscall(number, file, buffer, count, offset, 0L);
    if (!disk || result < 0 || (result == 0 && call != SYNC)) return result;
    use_head(disk, call, file, offset, result);
    if (call == READ && disk->read_time) usleep(disk->read_time / 1000);
    if (call == READ) disk->bytes_read += result;
    if (call == WRITE) disk->bytes_written += result;
    return result;
}

ssize_t pread64(int file, void *buffer, size_t count, off64_t offset)
{
    return simulate(READ, SYS_pread64, file, buffer, count, offset);
}

ssize_t preadv64(int file, const struct iovec *buffers, int count, off64_t offset)
{
    return simulate(READ, SYS_preadv, file, buffers, count, offset);
}

ssize_t pwrite64(int file, const void *buffer, size_t count, off64_t offset)
{
    return simulate(WRITE, SYS_pwrite64, file, buffer, count, offset);
}

ssize_t pwritev64(int file, const struct iovec *buffers, int count, off64_t offset)
{
    return simulate(WRITE, SYS_pwritev, file, buffers, count, offset);
}

int fsync(int file) { return simulate(SYNC, SYS_fsync, file, NULL, 0, 0); }

int fdatasync(int file) { return simulate(SYNC, SYS_fdatasync, file, NULL, 0, 0); }

/* .NET looks up imports in the C library itself, which would bypass this one. It gets the whole program instead. */
void *dlopen(const char *library, int flags)
{
    void *(*real)(const char *, int) = (void *(*)(const char *, int))dlsym(RTLD_NEXT, "dlopen");
    return real(library && !strcmp(library, "libc.so.6") ? NULL : library, flags);
}
