using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Serves the committed updates of a superseded fill as one log, to the target of a later fill.</summary>
internal sealed class FillLogBytes : IFileBytes
{
    private readonly Admission _from;
    private readonly List<string> _paths = [];
    private readonly List<long> _starts = [];

    private FillLogBytes(Admission from) => _from = from;

    public ReplicaRecord Record =>
        StoredBytesRules.RecordOf(_from.Grant.Capability, Instant.Epoch) with
        {
            Size = (ulong)Length,
        };

    public long Length { get; private set; }

    public bool IsLocal => false;

    /// <summary>Always true, because the reader verifies each frame.</summary>
    public bool ChecksBlocks => true;

    public static async Task<IFileBytes> OpenAsync(Admission from, CancellationToken cancel)
    {
        var (disk, capability) = (from.Gate.Disk, from.Grant.Capability);
        var key = new FillKey(capability.File, capability.Fill!.Id);
        var logged = await from.Lane.RunAsync(() => disk.Fills.ListUpdates(key), cancel);
        var log = new FillLogBytes(from);
        foreach (var some in LoggedUpdate.Between(logged, capability.Open, capability.LogEnd!.Value).Chunk(1000))
            await from.Lane.RunAsync(
                () => Array.ForEach(some, update => log.Add(disk.Fills.PathOf(key, update.Name))),
                cancel
            );
        return log;
    }

    public ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel) =>
        _from.Lane.RunAsync(() => DiskFault.Guard(() => Read(into.Span, at)), cancel);

    public Task SwitchAfterMismatchAsync(EosException failure, CancellationToken cancel) => throw failure;

    public void ReportMismatch(EosException failure) { }

    public EosException Broken(string why) => new(Errno.InputOutput, $"the log of a new copy is broken: {why}");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private void Add(string path)
    {
        _paths.Add(path);
        _starts.Add(Length);
        Length += DiskFault.Guard(() => _from.Gate.Disk.Volume.Stat(path)) is { Length: > 0 } file
            ? file.Length
            : throw Broken("an update is missing");
    }

    private int Read(Span<byte> into, long at)
    {
        var found = _starts.BinarySearch(at);
        var index = found >= 0 ? found : ~found - 1;
        using var file = _from.Gate.Disk.Volume.Open(_paths[index], FileMode.Open, FileAccess.Read);
        return file.Read(into, at - _starts[index]) is var read and > 0 ? read : throw Broken("it is truncated");
    }
}
