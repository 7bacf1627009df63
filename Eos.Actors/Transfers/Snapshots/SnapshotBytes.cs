using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Reads a file in a snapshot, which is a prefix of the live file or of a preserved one. If the live file is
/// overwritten meanwhile, the read continues in its copy. Not thread-safe.
/// </summary>
internal sealed class SnapshotBytes : IFileBytes
{
    /// <summary>The max number of files that one read tries.</summary>
    private const int MaxTries = 8;

    private readonly DataServerParts _server;
    private readonly TransferSettings _settings;
    private readonly Admission _client;
    private readonly EosException? _localError;
    private Capability _stored = null!;
    private IFileBytes? _bytes;
    private ByteSpan? _expected;

    private SnapshotBytes(DataServerParts server, TransferSettings settings, Admission client, EosException? localError)
    {
        _server = server;
        _settings = settings;
        _client = client;
        _localError = localError;
        Record = StoredBytesRules.RecordOf(Shown, Shown.Modified ?? default) with { File = Shown.Snapshot!.Name.File };
    }

    public ReplicaRecord Record { get; }

    public long Length => (long)Record.Size;

    public bool IsLocal => _bytes is { IsLocal: true };

    public bool ChecksBlocks => _bytes is { ChecksBlocks: true };

    private Capability Shown => _client.Grant.Capability;

    /// <summary>Like <see cref="FileReader.OpenBytesAsync"/>, but also accepts the capability of a snapshot.</summary>
    public static async Task<IFileBytes> OpenAsync(
        DataServerParts server,
        TransferSettings settings,
        Admission from,
        bool alone,
        EosException? localError,
        CancellationToken cancel
    )
    {
        var shown = from.Grant.Capability;
        if (shown.Snapshot is not { } snapshot)
            return shown.Content is { Layout.IsCoded: true, Size: > 0 } && !alone
                ? await GrowingStripes.OpenAsync(server, from, OpenLiveAsync, cancel)
                : await OpenLiveAsync(from, cancel);

        var reader = new SnapshotBytes(server, settings, from, localError);
        reader._stored = snapshot.StoredGeneration is { } generation
            ? shown with
            {
                Snapshot = null,
                Generation = generation,
            }
            : await reader.FindStoredAsync(cancel);
        // A single replica or stripe is served as it is stored.
        if (alone && !snapshot.IsPrefix)
            return await reader.OpenStoredAsync(alone: true, cancel);

        await reader.RunAsync(_ => Task.CompletedTask, cancel);
        return reader;

        Task<IFileBytes> OpenLiveAsync(Admission version, CancellationToken abort) =>
            FileReader.OpenBytesAsync(server.Peers, settings, version, alone, localError, abort);
    }

    public async ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        var within = into[..(int)Math.Min(into.Length, Length - at)];
        var read = 0;
        await RunAsync(async bytes => read = await bytes.ReadAsync(within, at, cancel), cancel);
        return read;
    }

    public Task ReadVectorAsync(IReadOnlyList<ReadTarget> ranges, CancellationToken cancel) =>
        ranges.Any(range => range.End > Length)
            ? Task.FromException(new EosException(Errno.Invalid, "a range is beyond the end of the file"))
            : RunAsync(bytes => bytes.ReadVectorAsync(ranges, cancel), cancel);

    public void Expect(ByteSpan range)
    {
        _expected = range;
        _bytes?.Expect(range);
    }

    public Task SwitchAfterMismatchAsync(EosException failure, CancellationToken cancel) =>
        _bytes!.SwitchAfterMismatchAsync(failure, cancel);

    public void ReportMismatch(EosException failure) => _bytes!.ReportMismatch(failure);

    public EosException Broken(string why) => _bytes!.Broken(why);

    public ValueTask DisposeAsync() => _bytes?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Runs a step on the stored file, and repeats it after a failure if the data has moved.</summary>
    private async Task RunAsync(Func<IFileBytes, Task> step, CancellationToken cancel)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                await step(_bytes ??= await OpenStoredAsync(alone: false, cancel));
                return;
            }
            catch (EosException failure)
                when (failure.Why is Errno.Stale or Errno.InputOutput or Errno.NoEntry && tries < MaxTries)
            {
                var current = await FindStoredAsync(cancel);
                if (current.Open == _stored.Open)
                    throw;

                await DisposeAsync();
                _bytes = null;
                _stored = current;
            }
        }
    }

    private async Task<Capability> FindStoredAsync(CancellationToken cancel)
    {
        // The read may have outlasted the key that signed the client's capability.
        var signed = SignedCapability.Sign(Shown, _server.Keys().Current);
        var found = SignedCapability.Peek(await _server.Reopen(new(signed, Shown.File, null, null), cancel))!;
        return found with { IoClass = Shown.IoClass, Grant = Shown.Grant with { Expires = found.Grant.Expires } };
    }

    private async Task<IFileBytes> OpenStoredAsync(bool alone, CancellationToken cancel)
    {
        var stored = _stored with { IsExactVersion = true, Lineage = Shown.Snapshot!.Name };
        var grant = _client.Grant with
        {
            Capability = stored,
            Text = SignedCapability.Sign(stored, _server.Keys().Current),
            Position = stored.Locations.IndexOf(_client.Gate.Id),
        };
        var localError =
            grant.Position < 0
                ? new EosException(Errno.InputOutput, "no filesystem has the snapshot's data")
                : _localError;
        var bytes = await FileReader.OpenBytesAsync(
            _server.Peers,
            _settings,
            _client with
            {
                Grant = grant,
            },
            alone,
            localError,
            cancel
        );
        if (_expected is { } range)
            bytes.Expect(range);
        return bytes;
    }
}
