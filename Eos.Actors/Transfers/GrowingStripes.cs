using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Reads one version of an erasure-coded file while others append to it. An append recomputes the cells of the last
/// group, so the old stripes are lost, and the read continues in a newer version up to the old size. Not thread-safe.
/// </summary>
internal sealed class GrowingStripes : IFileBytes
{
    /// <summary>The max number of attempts of one read.</summary>
    private const int MaxTries = 64;

    /// <summary>The pause while an update is being merged, and no location has its record yet.</summary>
    private static readonly TimeSpan MergePause = TimeSpan.FromMilliseconds(50);

    private readonly DataServerParts _server;
    private readonly Func<Admission, CancellationToken, Task<IFileBytes>> _open;

    /// <summary>The version that is read, which is the client's or extends it.</summary>
    private Admission _current;
    private IFileBytes? _bytes;
    private ByteSpan? _expected;

    private GrowingStripes(
        DataServerParts server,
        Admission from,
        Func<Admission, CancellationToken, Task<IFileBytes>> open
    )
    {
        _server = server;
        _current = from;
        _open = open;
        Record = StoredBytesRules.RecordOf(from.Grant.Capability, default);
    }

    public ReplicaRecord Record { get; private set; }

    public long Length => (long)Record.Size;

    public bool IsLocal => false;

    public bool ChecksBlocks => false;

    /// <param name="open">Opens the stripes of exactly one version.</param>
    public static async Task<IFileBytes> OpenAsync(
        DataServerParts server,
        Admission from,
        Func<Admission, CancellationToken, Task<IFileBytes>> open,
        CancellationToken cancel
    )
    {
        var reader = new GrowingStripes(server, from, open);
        await reader.RunAsync(_ => Task.CompletedTask, cancel);

        var stored = reader._bytes!.Record.Modified;
        var modified = ReferenceEquals(reader._current, from) ? stored : from.Grant.Capability.Modified ?? stored;
        reader.Record = reader.Record with { Modified = modified };
        return reader;
    }

    public async ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        var within = into[..(int)Math.Min(into.Length, Length - at)];
        var read = 0;
        await RunAsync(async bytes => read = await bytes.ReadAsync(within, at, cancel), cancel);
        return read;
    }

    public Task ReadVectorAsync(IReadOnlyList<ReadTarget> ranges, CancellationToken cancel)
    {
        // A long vector may never be finished between two appends, so its second attempt keeps each range it has read.
        var isRepeated = false;
        return RunAsync(ReadAllAsync, cancel);

        async Task ReadAllAsync(IFileBytes bytes)
        {
            if (!isRepeated)
            {
                isRepeated = true;
                await bytes.ReadVectorAsync(ranges, cancel);
                return;
            }
            foreach (var range in ranges)
                await ((IFileBytes)this).FillAsync(range, cancel);
        }
    }

    public void Expect(ByteSpan range)
    {
        _expected = range;
        _bytes?.Expect(range);
    }

    public Task SwitchAfterMismatchAsync(EosException failure, CancellationToken cancel) =>
        _bytes!.SwitchAfterMismatchAsync(failure, cancel);

    public void ReportMismatch(EosException failure) => _bytes!.ReportMismatch(failure);

    public EosException Broken(string why) => _bytes!.Broken(why);

    public async ValueTask DisposeAsync()
    {
        if (_bytes is { } bytes)
            await bytes.DisposeAsync();
        _bytes = null;
    }

    /// <summary>Runs a step, and repeats it in a newer version if appends have made it fail.</summary>
    private async Task RunAsync(Func<IFileBytes, Task> step, CancellationToken cancel)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                await step(_bytes ??= await OpenCurrentAsync(cancel));
                return;
            }
            // A peer that notices the change in the middle of a response closes the connection, which gives EIO.
            catch (EosException failure) when (failure.Why is Errno.Stale or Errno.InputOutput && tries < MaxTries)
            {
                if (!await TryAdvanceAsync(failure, cancel))
                    throw;
            }
        }
    }

    private async Task<IFileBytes> OpenCurrentAsync(CancellationToken cancel)
    {
        var bytes = await _open(_current, cancel);
        if (_expected is { } range)
            bytes.Expect(range);
        return bytes;
    }

    /// <summary>Returns false if the failure is final, because it has another cause than an append.</summary>
    private async Task<bool> TryAdvanceAsync(EosException failure, CancellationToken cancel)
    {
        var version = StoredBytesRules.RecordOf(_current.Grant.Capability, default);
        var records = await VersionSearch.CollectAsync(_server.Peers, _current, Extends, cancel);
        if (records.Find(Extends) is { } newer)
        {
            await DisposeAsync();
            _current = _current with { Grant = GrantFor(newer) };
            return true;
        }

        var isMerging =
            failure.Why == Errno.Stale
            && records.Count >= version.Layout.Needed
            && records.TrueForAll(record => record.Generation == version.Generation);
        if (isMerging)
            await _current.Gate.DelayAsync(MergePause, cancel);
        return isMerging;

        bool Extends(ReplicaRecord record) => record.Stripe is not null && record.Extends(version);
    }

    private ChainGrant GrantFor(ReplicaRecord stripe)
    {
        var old = _current.Grant.Capability;
        // Only the head's stripe has the file's size. With the padding of the last group, the cells are the same.
        var paddedSize = stripe.Size * (ulong)stripe.Layout.Needed;
        var next = old with
        {
            Open = stripe.Open,
            Generation = stripe.Generation,
            Content = old.Content with { Size = paddedSize, Checksum = Checksum.None },
        };
        return _current.Grant with { Capability = next, Text = SignedCapability.Sign(next, _server.Keys().Current) };
    }
}
