using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>
/// Reads a local file up to the length that it had when opened, because an upload declares its length in advance. Data
/// appended later is ignored, and reading fails if the file shrinks.
/// </summary>
internal sealed class FixedLengthFileStream : ForwardStream
{
    private readonly FileStream _file;
    private readonly long? _length;
    private long _read;

    public FixedLengthFileStream(FileStream file)
    {
        // Pipes and devices have no length, and files in /proc report a length of 0.
        var hasLength =
            file.CanSeek && (file.Length > 0 || RandomAccess.Read(file.SafeFileHandle, stackalloc byte[1], 0) == 0);
        _file = file;
        _length = hasLength ? file.Length : null;
    }

    /// <summary>The length in bytes, or null if it is unknown until the end of the file is reached.</summary>
    public long? KnownLength => _length;

    /// <summary>A callback that runs before the last bytes are returned. It may throw to fail the read.</summary>
    public Action? BeforeEnd { get; init; }

    /// <summary>Whether disposing this stream also closes the file.</summary>
    public bool OwnsFile { get; init; }

    public override bool CanSeek => _length is not null;
    public override long Length => _length ?? throw new NotSupportedException();

    public override long Position
    {
        get => _read;
        set => _file.Position = _read = value;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_length is not { } length)
            return await _file.ReadAsync(buffer, cancellationToken);
        var wanted = (int)Math.Min(buffer.Length, length - _read);
        if (wanted == 0)
            return 0;
        var read = await _file.ReadAsync(buffer[..wanted], cancellationToken);
        if (read == 0)
            throw new EosException(Errno.TryAgain, $"{_file.Name} was truncated while it was being read");
        _read += read;
        if (_read == length)
            BeforeEnd?.Invoke();
        return read;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing && OwnsFile)
            _file.Dispose();
        base.Dispose(disposing);
    }
}
