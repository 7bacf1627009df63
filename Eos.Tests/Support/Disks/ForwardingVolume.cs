using Eos.Fst;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>Forwards calls to another volume. Tests override individual methods.</summary>
internal abstract class ForwardingVolume(IVolume real) : IVolume
{
    public Guid Boot => real.Boot;

    public virtual IVolumeFile Open(
        string path,
        FileMode mode,
        FileAccess access,
        bool isExclusive,
        FileOptions options
    ) => real.Open(path, mode, access, isExclusive, options);

    public virtual IRowFile OpenRows(string path, bool creates) => real.OpenRows(path, creates);

    public virtual bool Exists(string path) => real.Exists(path);

    public IEnumerable<(string Name, bool IsFolder)> List(string folder) => real.List(folder);

    public byte[]? ReadFile(string path) => real.ReadFile(path);

    public virtual void WriteFile(string path, ReadOnlySpan<byte> bytes) => real.WriteFile(path, bytes);

    public VolumeEntry? Stat(string path) => real.Stat(path);

    public virtual bool TryLink(string from, string to) => real.TryLink(from, to);

    public virtual bool TryExchange(string first, string second) => real.TryExchange(first, second);

    public void RemoveFolder(string path) => real.RemoveFolder(path);

    public virtual void Move(string from, string to) => real.Move(from, to);

    public virtual void Remove(string path) => real.Remove(path);

    public virtual void CreateFolder(string path) => real.CreateFolder(path);

    public virtual void SyncFolder(string path) => real.SyncFolder(path);

    public virtual void Forget(string path) => real.Forget(path);

    public Instant ChangedAt(string path) => real.ChangedAt(path);

    public void Touch(string path) => real.Touch(path);

    public virtual DiskSpace Measure(string root) => real.Measure(root);

    public (ulong Free, ulong Device) GetFreeSpace(string root) => real.GetFreeSpace(root);
}
