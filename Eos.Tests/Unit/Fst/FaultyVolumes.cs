using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

/// <summary>A volume on which removing the given pack fails.</summary>
internal sealed class Unremovable(string pack) : ForwardingVolume(LocalVolume.Instance)
{
    public bool IsHealed { get; set; }

    public override void Remove(string path)
    {
        if (path == pack && !IsHealed)
            throw new IOException("it stays", (int)Errno.InputOutput);
        base.Remove(path);
    }
}

/// <summary>A volume on which the 4 KiB page at the given offset is unreadable in every file.</summary>
internal sealed class BadSector(long bad) : ForwardingVolume(LocalVolume.Instance)
{
    public override IVolumeFile Open(
        string path,
        FileMode mode,
        FileAccess access,
        bool isExclusive,
        FileOptions options
    ) => new Pack(base.Open(path, mode, access, isExclusive, options), bad / 4096 * 4096);

    private sealed class Pack(IVolumeFile real, long page) : ForwardingFile(real)
    {
        public override int Read(Span<byte> into, long at) =>
            at < page + 4096 && at + into.Length > page
                ? throw new IOException("a bad sector", (int)Errno.InputOutput)
                : base.Read(into, at);
    }
}
