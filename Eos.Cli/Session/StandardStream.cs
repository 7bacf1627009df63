using System.Runtime.InteropServices;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>
/// Reads or writes a standard descriptor on Linux. The runtime's console streams discard what is written to a closed
/// pipe, and fail to read from a non-blocking one that is empty.
/// </summary>
internal sealed partial class StandardStream : ForwardStream
{
    private const int Interrupted = 4,
        BadDescriptor = 9,
        WouldBlock = 11;

    private const short Readable = 1,
        Writable = 4;

    private const int GetDescriptorFlags = 1;

    private readonly int _descriptor;

    /// <summary>If the caller has closed the descriptor, the runtime may reuse it with close-on-exec.</summary>
    private readonly bool _isInherited;

    private StandardStream(int descriptor)
    {
        _descriptor = descriptor;
        _isInherited = fcntl(descriptor, GetDescriptorFlags) == 0;
    }

    public override bool CanRead => _descriptor == 0;

    public override bool CanWrite => !CanRead;

    public static Stream OpenInput() =>
        OperatingSystem.IsLinux() && Console.IsInputRedirected ? new StandardStream(0) : Console.OpenStandardInput();

    public static Stream OpenOutput() =>
        OperatingSystem.IsLinux() ? new StandardStream(1) : Console.OpenStandardOutput();

    public override int Read(byte[] buffer, int offset, int count)
    {
        RequireInherited();
        while (true)
        {
            if (read(_descriptor, buffer.AsSpan(offset, count), count) is >= 0 and var length)
                return (int)length;
            WaitOrThrow(Readable);
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            RequireInherited();
            if (write(_descriptor, buffer, buffer.Length) is >= 0 and var length)
                buffer = buffer[(int)length..];
            else
                WaitOrThrow(Writable);
        }
    }

    public override void Flush() { }

    private static IOException ErrorOf(int errno) => new(Marshal.GetPInvokeErrorMessage(errno), errno);

    private void RequireInherited()
    {
        if (!_isInherited)
            throw ErrorOf(BadDescriptor);
    }

    /// <summary>Handles the error of the last call. If this returns, the call is to be repeated.</summary>
    private void WaitOrThrow(short events)
    {
        var errno = Marshal.GetLastPInvokeError();
        if (errno is not (Interrupted or WouldBlock))
            throw ErrorOf(errno);

        var request = new PollRequest(_descriptor, events, 0);
        _ = poll(ref request, 1, Timeout.Infinite);
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint read(int descriptor, Span<byte> buffer, nint count);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint write(int descriptor, ReadOnlySpan<byte> buffer, nint count);

    [LibraryImport("libc")]
    private static partial int poll(ref PollRequest requests, nuint count, int timeout);

    [LibraryImport("libc")]
    private static partial int fcntl(int descriptor, int command);

    /// <summary><c>struct pollfd</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private record struct PollRequest(int Descriptor, short Events, short ReturnedEvents);
}
