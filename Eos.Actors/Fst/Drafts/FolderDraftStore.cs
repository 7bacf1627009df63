using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Stores drafts in the <c>.eosdrafts</c> folder of a mount.</summary>
internal sealed class FolderDraftStore(IDisk disk) : IDraftStore
{
    private readonly IVolume _volume = disk.Volume;
    private readonly string _folder = Path.Combine(disk.Root, ".eosdrafts");

    /// <summary>Whether the disk is known to be mounted, because the filesystem has admitted a transfer.</summary>
    public bool IsAttached { get; init; }

    public Guid BootId => _volume.Boot;

    public ulong FreeBytes
    {
        get
        {
            var free = Guarded(() => FreeSpace.Measure(_volume, disk.Root));
            return free - Math.Min(free, disk.Headroom);
        }
    }

    public DraftOffers? Offers => disk.Offers;

    public bool TryRefreshFreeBytes() => Guarded(() => _volume.TryRefreshFreeSpace(disk.Root));

    public string PathOf(string name) => Path.Combine(_folder, name);

    public IDraftFile Create(string name) =>
        Guarded(() =>
        {
            disk.CheckLabel();
            if (!_volume.Exists(_folder))
                CreateFolder();
            return Open(name, FileMode.Create);
        });

    public IDraftFile? Open(string name) =>
        Guarded(() => _volume.Exists(PathOf(name)) ? Open(name, FileMode.Open) : null);

    public IReadOnlyList<(string Name, Instant Changed)> List() =>
        Guarded<(string, Instant)[]>(() =>
            _volume.Exists(_folder)
                ?
                [
                    .. _volume
                        .List(_folder)
                        .Where(file => !file.Name.EndsWith(DraftData.Suffix, StringComparison.Ordinal))
                        .Select(file => (file.Name, _volume.ChangedAt(PathOf(file.Name)))),
                ]
                : []
        );

    public void Touch(string name)
    {
        try
        {
            Guarded(() => _volume.Touch(PathOf(name)));
        }
        catch (DiskFault closed) when (closed.Why == Errno.NoEntry)
        {
            // The draft was removed because its file was closed.
        }
    }

    public void Remove(string name) => Guarded(() => _volume.Remove(PathOf(name)));

    /// <summary>Creates the folder after a label check, as the disk may not be mounted at startup.</summary>
    private void CreateFolder()
    {
        if (!IsAttached && !_volume.Exists(Path.Combine(disk.Root, FolderLabel.UuidLabel)))
            throw new DiskFault(Errno.NoDevice, $"{disk.Root} has no label: its disk is not mounted");

        _volume.CreateFolder(_folder);
    }

    private OpenDraft Open(string name, FileMode mode) => new(_volume.Open(PathOf(name), mode, FileAccess.ReadWrite));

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

    private sealed class OpenDraft(IVolumeFile file) : IDraftFile
    {
        public bool TryRead(Span<byte> into, long at)
        {
            try
            {
                for (int read; !into.IsEmpty && (read = file.Read(into, at)) > 0; at += read)
                    into = into[read..];
                return into.IsEmpty;
            }
            catch (Exception failure) when (DiskFault.Covers(failure))
            {
                throw DiskFault.From(failure);
            }
        }

        public void Write(ReadOnlyMemory<byte> head, ReadOnlyMemory<byte> body, long at) =>
            Guarded(() => file.Write([head, body], at));

        public void StartWriteBack() => Guarded(() => file.StartWriteBack(0, 0));

        public void Truncate(long length) => Guarded(() => file.SetLength(length));

        public bool Reserve(long at, long length) => Guarded(() => file.Reserve(at, length));

        public void Free(long at, long length) => Guarded(() => file.Free(at, length));

        public void Dispose() => file.Dispose();
    }
}
