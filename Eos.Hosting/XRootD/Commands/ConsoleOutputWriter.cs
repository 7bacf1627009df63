using System.Buffers;
using System.Text;
using Eos.Kernel;

namespace Eos.Host.XRootD.Commands;

/// <summary>
/// Buffers a command's output as UTF-8. All open responses of a client share one memory budget, and a command that
/// exceeds it fails with E2BIG.
/// </summary>
internal sealed class ConsoleOutputWriter(ByteBudget budget) : TextWriter, IErrorReasonSink
{
    private const string And = "#and#";

    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly Encoder _encoder = new UTF8Encoding(false).GetEncoder();

    private bool _isTooLong;

    /// <summary>Serializes writes, because commands report errors from several threads.</summary>
    private readonly Lock _writing = new();

    /// <summary>Whether <c>&amp;</c> is escaped as <c>#and#</c>, for clients that treat it as a delimiter.</summary>
    public bool IsSealed { get; set; }

    public ErrorReason Reason { get; set; }

    public override Encoding Encoding => Encoding.UTF8;

    public ReadOnlyMemory<byte> Bytes => _bytes.WrittenMemory;

    public static string Seal(string text) => text.Replace("&", And, StringComparison.Ordinal);

    public override void Write(char value) => Write([value]);

    public override void Write(char[] buffer, int index, int count) => Write(buffer.AsSpan(index, count));

    public override void Write(string? value) => Write(value.AsSpan());

    /// <exception cref="EosException">E2BIG: the output exceeds the budget.</exception>
    public override void Write(ReadOnlySpan<char> text)
    {
        lock (_writing)
        {
            while (IsSealed && text.IndexOf('&') is var end and >= 0)
            {
                Append(text[..end]);
                Append(And);
                text = text[(end + 1)..];
            }
            Append(text);
        }
    }

    /// <summary>Creates the E2BIG error for output that exceeds the budget.</summary>
    public static EosException TooLong() =>
        new(Errno.TooBig, "the output is too long for the EOS client: request less, or use Eos's own command line");

    protected override void Dispose(bool disposing)
    {
        budget.Return(_bytes.WrittenCount);
        base.Dispose(disposing);
    }

    /// <summary>Appends text. Discards all output if it is too long, since a part would be misleading.</summary>
    private void Append(ReadOnlySpan<char> text)
    {
        var length = _encoder.GetByteCount(text, flush: false);
        if (_isTooLong || !budget.TryTake(length))
        {
            _isTooLong = true;
            budget.Return(_bytes.WrittenCount);
            _bytes.Clear();
            throw TooLong();
        }
        _bytes.Advance(_encoder.GetBytes(text, _bytes.GetSpan(length), flush: false));
    }
}
