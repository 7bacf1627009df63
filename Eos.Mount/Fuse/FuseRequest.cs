using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>One request of the kernel. Its fields are read in the order of `linux/fuse.h`.</summary>
internal sealed class FuseRequest : IDisposable
{
    private const ulong KillSignal = 1 << 8;

    private readonly FuseChannel _channel;
    private readonly byte[] _bytes;
    private readonly int _length;
    private int _at;

    /// <param name="bytes">Of the shared pool.</param>
    public FuseRequest(FuseChannel channel, byte[] bytes, int length)
    {
        _channel = channel;
        _bytes = bytes;
        _length = length;
        Opcode = (Opcode)Skip(4).U32();
        Number = U64();
        Node = U64();
        Uid = U32();
        Gid = U32();
        Pid = U32();
        Skip(4);
    }

    public Opcode Opcode { get; }

    public ulong Number { get; }

    /// <summary>The number without the bit that says that the kernel has sent it before.</summary>
    public ulong FirstNumber => Number & long.MaxValue;

    public ulong Node { get; }

    public uint Uid { get; }

    public uint Gid { get; }

    public uint Pid { get; }

    /// <summary>Asks the instance for the process. A request about a descriptor uses the client of its open.</summary>
    public EosClient Caller
    {
        get => field ?? throw new InvalidOperationException($"{Opcode} has no caller");
        set;
    }

    public bool IsAnswered { get; private set; }

    /// <summary>The caller has got a signal.</summary>
    public bool IsInterrupted { get; set; }

    /// <summary>The signal ends the caller. The kernel tells only that there was one.</summary>
    public bool IsCallerKilled
    {
        get
        {
            try
            {
                return File.ReadLines($"/proc/{Pid}/status")
                    .Any(line =>
                        line.Split(":\t") is ["SigPnd", var mask]
                        && (ulong.Parse(mask, NumberStyles.HexNumber, CultureInfo.InvariantCulture) & KillSignal) != 0
                    );
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return false; // a process that this one can't see
            }
        }
    }

    public uint U32() => MemoryMarshal.Read<uint>(Take(4).Span);

    public ulong U64() => MemoryMarshal.Read<ulong>(Take(8).Span);

    public FuseRequest Skip(int count)
    {
        _at += count;
        return this;
    }

    /// <summary>Valid until the request is disposed.</summary>
    public ReadOnlyMemory<byte> Take(int count) => _bytes.AsMemory(0, _length).Slice(Skip(count)._at - count, count);

    public string Name() => NameBytes.ToText(Take(_bytes.AsSpan(_at.._length).IndexOf((byte)0) + 1).Span[..^1]);

    /// <returns>False: the kernel has not taken the answer, and knows nothing of what is in it.</returns>
    public bool Answer(ReadOnlySpan<byte> body = default) => Send(0, body);

    public bool Answer(FuseAnswer answer) => Send(0, answer.Bytes);

    public void Refuse(Errno why) => Send(-(int)why, default);

    public void Dispose() => ArrayPool<byte>.Shared.Return(_bytes);

    private bool Send(int code, ReadOnlySpan<byte> body)
    {
        if (IsAnswered)
            return false;

        IsAnswered = true;
        _channel.Answering?.Invoke(this, code, body);
        return _channel.Send(Number, code, body);
    }
}
