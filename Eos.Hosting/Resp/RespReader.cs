using System.Buffers;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.ComponentModel;
using System.IO.Pipelines;

namespace Eos.Host.Resp;

/// <summary>
/// Parses Redis requests, which are the same in RESP2 and RESP3: arrays of bulk strings, and inline commands. Parsing
/// is incremental, so input may be split anywhere. Memory grows with the bytes received, not with declared lengths. Use
/// one reader per connection, and discard it after a <see cref="RespProtocolException"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RespReader(RespLimits limits)
{
    private const int HeaderBytes = 32;
    private const int InitialBulkBytes = 4096;
    private const int SmallArgument = 1024;
    private const int SlabBytes = 8192;
    private readonly List<ReadOnlyMemory<byte>> _arguments = [];

    /// <summary>The limits that apply to subsequent requests.</summary>
    public RespLimits Limits { get; set; } = limits;

    private int _expected;
    private long _commandBytes;
    private byte[]? _bulk;
    private int _bulkStart;
    private int _bulkLength = -1;
    private int _bulkFilled;

    /// <summary>The reason why the current request will be rejected. If set, its remaining data is skipped.</summary>
    private string? _rejectionReason;

    /// <summary>A buffer shared by small arguments. It is sized to the input available when it is allocated.</summary>
    private byte[] _slab = [];
    private int _slabUsed;

    /// <summary>The offset at which to resume searching for the end of an incomplete line.</summary>
    private long _searched;

    /// <summary>
    /// Waits for at least one request, and adds up to <paramref name="atMost"/> available requests. Returns false if
    /// the client has closed the connection; an incomplete request is discarded.
    /// </summary>
    /// <exception cref="RespProtocolException">A request is malformed. Earlier ones have been added.</exception>
    public async ValueTask<bool> ReadAsync(
        PipeReader pipe,
        ICollection<RespCommand> into,
        int atMost,
        CancellationToken cancel
    )
    {
        while (true)
        {
            var result = await pipe.ReadAsync(cancel);
            var buffer = result.Buffer;
            var found = Read(ref buffer, into, atMost);
            pipe.AdvanceTo(buffer.Start, found == atMost ? buffer.Start : buffer.End);
            if (found > 0)
                return true;
            if (result.IsCompleted || result.IsCanceled)
                return false;
        }
    }

    /// <summary>
    /// Adds up to <paramref name="atMost"/> complete requests, and returns their number. Consumed bytes are removed
    /// from the buffer, including those of an incomplete last request.
    /// </summary>
    /// <exception cref="RespProtocolException">A request is malformed. Earlier ones have been added.</exception>
    public int Read(ref ReadOnlySequence<byte> buffer, ICollection<RespCommand> into, int atMost)
    {
        var bytes = new SequenceReader<byte>(buffer);
        var found = 0;
        for (; found < atMost && TryRead(ref bytes, out var command); found++)
            into.Add(command);
        buffer = bytes.UnreadSequence;
        return found;
    }

    private bool TryRead(ref SequenceReader<byte> bytes, out RespCommand command)
    {
        command = default;
        while (!bytes.End)
        {
            if (_bulkLength >= 0)
            {
                if (!FillBulk(ref bytes))
                    return false;
            }
            else if (_expected > 0)
            {
                if (!BeginBulk(ref bytes))
                    return false;
            }
            else if (!BeginCommand(ref bytes))
            {
                return false;
            }
            if (_arguments.Count == 0 || _arguments.Count < _expected)
                continue;
            command = new RespCommand([.. _arguments], _rejectionReason);
            _arguments.Clear();
            _expected = 0;
            _commandBytes = 0;
            _rejectionReason = null;
            return true;
        }
        return false;
    }

    /// <summary>
    /// Reads a request's first line: an array header (<c>*</c>) or an inline command. Ignores empty requests.
    /// </summary>
    private bool BeginCommand(ref SequenceReader<byte> bytes)
    {
        var isArray = bytes.IsNext((byte)'*');
        if (
            !TryReadLine(
                ref bytes,
                isArray ? HeaderBytes : Limits.InlineBytes,
                isArray ? "too big mbulk count string" : "too big inline request",
                out var line
            )
        )
            return false;
        if (!isArray)
        {
            _arguments.AddRange(InlineArguments.Split(line));
            if (_arguments.Count > Limits.Words)
                throw new RespProtocolException("Protocol error: too many arguments");
            return true;
        }
        if (!TryParseLength(line, out var count) || count > Limits.Words)
            throw new RespProtocolException("Protocol error: invalid multibulk length");
        _expected = (int)Math.Max(0, count);
        return true;
    }

    private bool BeginBulk(ref SequenceReader<byte> bytes)
    {
        if (bytes.TryPeek(out var first) && first != '$')
            throw new RespProtocolException(
                $"Protocol error: expected '$', got '{(first is > 32 and < 127 ? (char)first : '?')}'"
            );
        if (!TryReadLine(ref bytes, HeaderBytes, "too big bulk count string", out var line))
            return false;
        if (!TryParseLength(line, out var length) || length < 0 || length > Limits.SkippedBytes)
            throw new RespProtocolException("Protocol error: invalid bulk length");
        _commandBytes += length;
        if (_commandBytes > Limits.SkippedBytes)
            throw new RespProtocolException("Protocol error: too big request");
        _rejectionReason ??=
            length > Limits.BulkBytes ? $"an argument has {length} bytes, the limit is {Limits.BulkBytes}"
            : _commandBytes > Limits.CommandBytes
                ? $"the arguments total at least {_commandBytes} bytes, the limit is {Limits.CommandBytes}"
            : null;
        _bulkLength = (int)length;
        _bulkFilled = 0;
        (_bulk, _bulkStart) =
            _rejectionReason is not null ? (null, 0)
            : length > SmallArgument ? (new byte[Math.Min(_bulkLength, Math.Max(InitialBulkBytes, bytes.Remaining))], 0)
            : AllocateFromSlab((int)length, bytes.Remaining);
        return true;
    }

    private (byte[], int) AllocateFromSlab(int length, long came)
    {
        if (_slab.Length - _slabUsed < length)
        {
            _slab = new byte[Math.Max(length, (int)Math.Min(SlabBytes, came))];
            _slabUsed = 0;
        }
        _slabUsed += length;
        return (_slab, _slabUsed - length);
    }

    private bool FillBulk(ref SequenceReader<byte> bytes)
    {
        var piece = (int)Math.Min(bytes.Remaining, _bulkLength - _bulkFilled);
        if (_bulk is not null)
        {
            if (_bulkStart + _bulkFilled + piece > _bulk.Length)
                Array.Resize(ref _bulk, (int)Math.Min(_bulkLength, Math.Max(2L * _bulk.Length, _bulkFilled + piece)));
            bytes.TryCopyTo(_bulk.AsSpan(_bulkStart + _bulkFilled, piece));
        }
        bytes.Advance(piece);
        _bulkFilled += piece;
        if (_bulkFilled < _bulkLength || bytes.Remaining < 2)
            return false;
        if (!bytes.IsNext("\r\n"u8, advancePast: true))
            throw new RespProtocolException("Protocol error: invalid bulk length");
        _arguments.Add(_bulk is null ? default : new ReadOnlyMemory<byte>(_bulk, _bulkStart, _bulkLength));
        _bulk = null;
        _bulkLength = -1;
        return true;
    }

    /// <summary>Tries to read a line, and strips its LF or CRLF terminator.</summary>
    private bool TryReadLine(ref SequenceReader<byte> bytes, int max, string tooLong, out ReadOnlySpan<byte> line)
    {
        line = default;
        var mayEnd = _searched == 0 || bytes.UnreadSequence.Slice(_searched).PositionOf((byte)'\n') is not null;
        var isWhole = mayEnd && bytes.TryReadTo(out line, (byte)'\n');
        if ((isWhole ? line.Length : bytes.Remaining) > max)
            throw new RespProtocolException($"Protocol error: {tooLong}");
        _searched = isWhole ? 0 : bytes.Remaining;
        if (line is [.., (byte)'\r'])
            line = line[..^1];
        return isWhole;
    }

    private static bool TryParseLength(ReadOnlySpan<byte> line, out long value) =>
        Utf8Parser.TryParse(line[1..], out value, out var used) && used == line.Length - 1;
}

/// <summary>Splits an inline command at whitespace. Supports double quotes with escapes, and single quotes.</summary>
internal static class InlineArguments
{
    public static ImmutableArray<ReadOnlyMemory<byte>> Split(ReadOnlySpan<byte> line)
    {
        var args = ImmutableArray.CreateBuilder<ReadOnlyMemory<byte>>();
        for (var at = 0; ; )
        {
            while (at < line.Length && IsBlank(line[at]))
                at++;
            if (at == line.Length)
                return args.ToImmutable();
            args.Add(ReadArgument(line, ref at));
        }
    }

    private static byte[] ReadArgument(ReadOnlySpan<byte> line, ref int at)
    {
        var arg = new List<byte>();
        while (at < line.Length && !IsBlank(line[at]))
        {
            var b = line[at++];
            if (b is not ((byte)'"' or (byte)'\''))
            {
                arg.Add(b);
                continue;
            }
            Quoted(line, ref at, b, arg);
            if (at < line.Length && !IsBlank(line[at]))
                throw Unbalanced();
        }
        return [.. arg];
    }

    private static void Quoted(ReadOnlySpan<byte> line, ref int at, byte quote, List<byte> arg)
    {
        while (at < line.Length)
        {
            var b = line[at++];
            if (b == quote)
                return;
            if (b != '\\' || at == line.Length)
            {
                arg.Add(b);
            }
            else if (quote == '\'')
            {
                if (line[at] == '\'')
                    b = line[at++];
                arg.Add(b);
            }
            else if (
                line[at] == 'x'
                && at + 2 < line.Length
                && char.IsAsciiHexDigit((char)line[at + 1])
                && char.IsAsciiHexDigit((char)line[at + 2])
            )
            {
                arg.Add(
                    (byte)(
                        Convert.ToInt32(((char)line[at + 1]).ToString(), 16) * 16
                        + Convert.ToInt32(((char)line[at + 2]).ToString(), 16)
                    )
                );
                at += 3;
            }
            else
            {
                var escaped = line[at++];
                arg.Add(
                    escaped switch
                    {
                        (byte)'n' => (byte)'\n',
                        (byte)'r' => (byte)'\r',
                        (byte)'t' => (byte)'\t',
                        (byte)'b' => (byte)'\b',
                        (byte)'a' => (byte)'\a',
                        _ => escaped,
                    }
                );
            }
        }
        throw Unbalanced();
    }

    private static bool IsBlank(byte b) => b is (byte)' ' or >= 9 and <= 13 or 0;

    private static RespProtocolException Unbalanced() => new("Protocol error: unbalanced quotes in request");
}
