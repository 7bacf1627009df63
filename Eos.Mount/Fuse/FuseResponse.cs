using System.Buffers;
using System.Runtime.InteropServices;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>The attributes that <c>stat</c> returns.</summary>
/// <param name="Mode">The mode, including the file type bits.</param>
internal sealed record FuseAttributes(
    ulong Inode,
    uint Mode,
    ulong Size,
    ulong Links,
    Owner Owner,
    Times Times,
    Instant Accessed,
    uint Device
)
{
    /// <inheritdoc cref="Api.Holes"/>
    public string Holes { get; init; } = "";

    /// <inheritdoc cref="Node.Generation"/>
    public uint Generation { get; init; }

    /// <summary>Whether the kernel must ask again each time that it needs the attributes.</summary>
    public bool IsVolatile { get; init; }

    /// <summary>The modification time to send instead of the real one, so that the kernel keeps its pages.</summary>
    public Instant? KernelModified { get; init; }

    public ulong DataBytes =>
        Holes.Length == 0 ? Size : Size - (ulong)Api.Holes.Parse(Holes).Sum(hole => hole.End - hole.Start);
}

/// <summary>Builds the body of a FUSE response. Fields are written in the order of <c>linux/fuse.h</c>.</summary>
internal sealed class FuseResponse
{
    public const int EntrySize = 128;

    /// <summary>The reported block size, which programs use to size their buffers.</summary>
    private const uint BlockSize = 128 << 10;

    private readonly ArrayBufferWriter<byte> _bytes = new();

    public ReadOnlySpan<byte> Bytes => _bytes.WrittenSpan;

    public FuseResponse U32(uint value) => Add(MemoryMarshal.AsBytes([value]));

    public FuseResponse U64(ulong value) => Add(MemoryMarshal.AsBytes([value]));

    public FuseResponse Zeros(int count) => Add(stackalloc byte[count]);

    public FuseResponse Add(ReadOnlySpan<byte> bytes)
    {
        _bytes.Write(bytes);
        return this;
    }

    /// <summary>Writes a <c>fuse_entry_out</c>.</summary>
    /// <param name="life">How long the kernel may cache the attributes, unless they are volatile.</param>
    /// <param name="cachesName">Whether it may cache the name for as long.</param>
    public FuseResponse Entry(ulong node, FuseAttributes attributes, TimeSpan life, bool cachesName) =>
        Entry(node, attributes, cachesName ? life : default, attributes.IsVolatile ? default : life);

    /// <summary>Writes a <c>fuse_entry_out</c> with the times for which the kernel may cache its two parts.</summary>
    public FuseResponse Entry(ulong node, FuseAttributes attributes, TimeSpan nameLife, TimeSpan attributeLife)
    {
        var (seconds, nanoseconds) = Split(nameLife);
        var (attributeSeconds, attributeNanoseconds) = Split(attributeLife);
        U64(node).U64(attributes.Generation).U64(seconds).U64(attributeSeconds);
        return U32(nanoseconds).U32(attributeNanoseconds).Add(attributes);
    }

    /// <summary>Writes a <c>fuse_attr_out</c>.</summary>
    public FuseResponse Attributes(FuseAttributes attributes, TimeSpan life)
    {
        var (seconds, nanoseconds) = attributes.IsVolatile ? default : Split(life);
        return U64(seconds).U32(nanoseconds).U32(0).Add(attributes);
    }

    private FuseResponse Add(FuseAttributes a)
    {
        ReadOnlySpan<Instant> times = [a.Accessed, a.KernelModified ?? a.Times.Modified, a.Times.Changed];
        U64(a.Inode).U64(a.Size).U64((a.DataBytes + 511) / 512);
        foreach (var time in times)
            U64((ulong)time.Seconds);
        foreach (var time in times)
            U32((uint)time.NanosecondOfSecond);
        return U32(a.Mode).U32((uint)a.Links).U32(a.Owner.Uid).U32(a.Owner.Gid).U32(a.Device).U32(BlockSize).U32(0);
    }

    private static (ulong Seconds, uint Nanoseconds) Split(TimeSpan life) =>
        ((ulong)life.TotalSeconds, (uint)(life.Ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick));
}
