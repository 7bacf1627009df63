using System.Text;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>
/// The standard output of a command. It remembers a failed write, which then decides the exit code, whatever the
/// command has made of the exception.
/// </summary>
internal sealed class StandardOutput : ForwardStream
{
    /// <summary>The exit code that shells give a process whose reader has closed the pipe.</summary>
    public const int ClosedPipe = 141;

    private const int BrokenPipeErrno = 32;

    private readonly Stream _target;
    private volatile IOException? _failure;

    public StandardOutput(Stream target)
    {
        _target = target;
        Text = new StreamWriter(this, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false), 1 << 16);
    }

    /// <summary>The buffered writer for text, which <see cref="RunAsync"/> flushes.</summary>
    public StreamWriter Text { get; }

    public override bool CanRead => false;

    public override bool CanWrite => true;

    public static StandardOutput ForCurrentProcess() => new(StandardStream.OpenOutput());

    /// <summary>Runs a command, and returns its exit code only if all of its output was written.</summary>
    public async Task<int> RunAsync(Func<Task<int>> command, TextWriter errors)
    {
        try
        {
            var code = await command();
            await Text.FlushAsync();
            if (_failure is null)
                return code;
        }
        catch (Exception) when (_failure is not null)
        {
            // The failed write has ended the command.
        }

        if (_failure.HResult == BrokenPipeErrno)
            return ClosedPipe;

        var error = Failure.FromLocal("standard output", _failure);
        await errors.WriteLineAsync(Failure.Line(error.Why, error.Message));
        return (int)error.Why;
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        try
        {
            if (_failure is null)
                _target.Write(buffer);
        }
        catch (IOException failure)
        {
            _failure = failure;
        }

        if (_failure is not null)
            throw new OutputLostException(_failure);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Write(buffer.Span);
        return default;
    }

    public override void Flush() { }

    /// <summary>Ends a command. It is not an I/O exception, which a command would blame on a file and go on.</summary>
    private sealed class OutputLostException(IOException cause) : Exception($"standard output: {cause.Message}", cause);
}
