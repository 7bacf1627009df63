using System.Collections.Immutable;
using Eos.Cli.Copying;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Reads a file from another server, and fails before the end if the data is short or corrupt.</summary>
/// <param name="read">Reads data at an offset.</param>
/// <param name="close">Closes the remote file. It is called once.</param>
internal sealed class CheckedStream(
    string path,
    long length,
    Func<long, Memory<byte>, CancellationToken, ValueTask<int>> read,
    Action close
) : ForwardStream
{
    private ChecksumStream? _sum;
    private long _position;
    private bool _hasEnded;
    private bool _isClosed;

    /// <inheritdoc cref="SyncEntry.ObjectMetadata"/>
    public ImmutableSortedDictionary<string, string> Metadata { get; init; } = Gateway.GatewayProtocol.NoOptions;

    /// <summary>The checksum that the server reported.</summary>
    public Checksum Expected { get; init; } = Checksum.None;

    /// <summary>A callback that runs before the last bytes are returned. It may throw to fail the read.</summary>
    public Func<Task> BeforeEnd { get; init; } = () => Task.CompletedTask;

    public override long Length => length;

    public override long Position
    {
        get => _position;
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var wanted = buffer[..(int)Math.Min(buffer.Length, length - _position)];
        if (buffer.IsEmpty || _hasEnded)
            return 0;
        var count = length == 0 ? 0 : await read(_position, wanted, cancellationToken);
        if (count == 0 && length > 0)
            throw new EosException(
                Errno.TryAgain,
                $"{path}: unexpected end of file after {_position} of {length} bytes"
            );
        if (Expected != Checksum.None)
            (_sum ??= ChecksumStream.Create(Expected.Type)).Append(wanted.Span[..count]);
        if ((_position += count) < length)
            return count;
        _hasEnded = true;
        await BeforeEnd();
        return _sum is null || _sum.FinishValue() == Expected
            ? count
            : throw new EosException(
                Errno.InputOutput,
                $"{path}: the data does not match the checksum that the server reported"
            );
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing && !_isClosed)
        {
            _isClosed = true;
            _sum?.Dispose();
            close();
        }

        base.Dispose(disposing);
    }
}

/// <summary>Signals that a download can be verified only by reading the file once more.</summary>
internal sealed class UnverifiedException(string path) : EosException(Errno.TryAgain, $"{path}: could not be verified");

/// <summary>Creates entries with a default owner and mode, for sources that have neither.</summary>
internal sealed record DefaultEntryFactory(Api.Owner Owner, bool ArePublic)
{
    public SyncEntry Directory(string name) =>
        new(name, LocalKind.Directory, 0, default, ArePublic ? Modes.Parse("755") : Modes.Parse("700"), Owner)
        {
            HasDefaultOwnership = true,
        };

    public SyncEntry File(string name, long size, DateTimeOffset modified) =>
        new(
            name,
            LocalKind.File,
            (ulong)size,
            new Instant((modified - DateTimeOffset.UnixEpoch).Ticks * 100),
            ArePublic ? Modes.Parse("644") : Modes.Parse("600"),
            Owner
        )
        {
            HasDefaultOwnership = true,
        };

    public static SyncEntry Failed(string name, EosException failure) =>
        new(name, LocalKind.Unknown, 0, default, 0, default) { Failure = failure };
}
