using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>An empty file created without an upload, as by <c>touch</c>. Any server can serve it.</summary>
internal sealed class EmptyFileBytes(Capability capability) : IFileBytes
{
    public ReplicaRecord Record { get; } =
        new(
            capability.File,
            capability.Directory,
            capability.Open,
            0,
            capability.Content.Checksum,
            capability.Content.Layout,
            capability.Modified ?? Instant.Epoch,
            capability.Grant.Uid
        );

    public long Length => 0;

    public bool IsLocal => false;

    public bool ChecksBlocks => true;

    public static bool AppliesTo(Capability capability) => capability.Content.Size == 0 && capability.Open == default;

    public ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel) =>
        throw Broken($"the file is empty, so there is no byte at offset {at}");

    public Task SwitchAfterMismatchAsync(EosException failure, CancellationToken cancel) => throw failure;

    public void ReportMismatch(EosException failure) { }

    public EosException Broken(string why) => new(Errno.InputOutput, $"file {capability.File}: {why}");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
