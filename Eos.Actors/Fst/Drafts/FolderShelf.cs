using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Eos.Fst;

/// <summary>Drafts in the folder <c>.eosdrafts</c> of a mount.</summary>
internal sealed class FolderShelf(IDisk disk) : IDraftShelf
{
    private const string BootFile = "/proc/sys/kernel/random/boot_id";

    /// <summary>Where the system does not say, each start of the process counts as one of the machine.</summary>
    private static readonly Guid ThisBoot = File.Exists(BootFile)
        ? Guid.Parse(File.ReadAllText(BootFile))
        : OpSource.Fresh().Next().Client;

    private readonly string _folder = Path.Combine(disk.Root, ".eosdrafts");

    public Guid Boot => ThisBoot;

    public ulong Room
    {
        get
        {
            var free = Guarded(() => (ulong)new DriveInfo(disk.Root).AvailableFreeSpace);
            return free - Math.Min(free, disk.Headroom);
        }
    }

    public IDraftFile Create(string name) =>
        Guarded(() =>
        {
            Directory.CreateDirectory(_folder);
            return Open(name, FileMode.Create);
        });

    public IDraftFile? Open(string name) =>
        File.Exists(Path.Combine(_folder, name)) ? Guarded(() => Open(name, FileMode.Open)) : null;

    public IReadOnlyList<(string Name, Instant Changed)> List() =>
        Guarded<(string, Instant)[]>(() =>
            new DirectoryInfo(_folder) is { Exists: true } folder
                ?
                [
                    .. folder
                        .GetFiles()
                        .Select(f => (f.Name, Instant.Epoch + (f.LastWriteTimeUtc - DateTime.UnixEpoch))),
                ]
                : []
        );

    public void Touch(string name)
    {
        try
        {
            Guarded(() =>
                File.SetLastWriteTimeUtc(
                    Path.Combine(_folder, name),
                    SystemClock.Instance.Now.ToDateTimeOffset().UtcDateTime
                )
            );
        }
        catch (DiskFault closed) when (closed.Why == Errno.NoEntry)
        {
            // its file was closed meanwhile
        }
    }

    public void Remove(string name) => Guarded(() => File.Delete(Path.Combine(_folder, name)));

    private OpenDraft Open(string name, FileMode mode) =>
        new(File.OpenHandle(Path.Combine(_folder, name), mode, FileAccess.ReadWrite, FileShare.ReadWrite));

    private static void Guarded(Action call) =>
        Guarded(() =>
        {
            call();
            return true;
        });

    private static T Guarded<T>(Func<T> call)
    {
        try
        {
            return call();
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw DiskFault.From(failure);
        }
    }

    private sealed class OpenDraft(SafeFileHandle file) : IDraftFile
    {
        public bool TryRead(Span<byte> into, long at)
        {
            try
            {
                for (int read; !into.IsEmpty && (read = RandomAccess.Read(file, into, at)) > 0; at += read)
                    into = into[read..];
                return into.IsEmpty;
            }
            catch (Exception failure) when (DiskFault.Covers(failure))
            {
                throw DiskFault.From(failure);
            }
        }

        public void Write(ReadOnlyMemory<byte> head, ReadOnlyMemory<byte> body, long at) =>
            Guarded(() => RandomAccess.Write(file, [head, body], at));

        public void Cut(long length) => Guarded(() => RandomAccess.SetLength(file, length));

        public void Dispose() => file.Dispose();
    }
}
