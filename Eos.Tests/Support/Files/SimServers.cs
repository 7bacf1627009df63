using System.Buffers.Binary;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support.Raft;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>
/// What is around open files: real gateway operations and directories, and data servers that keep bytes in memory.
/// Those lose requests and answers. The filesystem of the drafts has no replica itself.
/// </summary>
internal sealed class SimServers : IPeers, IFilesystemGate
{
    private readonly Chances _chances;
    private readonly Dictionary<OpenId, byte[]> _bytes = [];

    public SimServers(Chances chances)
    {
        _chances = chances;
        Shelf = new SimShelf(chances, Eos);
        var keys = new CapabilityKeys(NamespaceInMemory.Key, null);
        var server = new DataServerParts(_ => this, () => keys, this, Eos, _ => { });
        var settings = TransferSettings.From(new Settings(Settings.Reference, "eos.http"));
        Parts = new HandleParts(server, settings, ReopenAsync, PauseAsync, TimeSpan.FromSeconds(1));
    }

    public NamespaceInMemory Eos { get; } = new();

    public SimShelf Shelf { get; }

    public HandleParts Parts { get; }

    /// <summary>The chance of each request to a data server, and of each answer, to be lost.</summary>
    public double Losing { get; set; }

    /// <summary>What the loss looks like.</summary>
    public Errno Loss { get; set; } = Errno.Communication;

    public TimeSpan Patience => TimeSpan.FromSeconds(1);

    public FsId Id => new(99);

    public IDisk Disk => throw new NotSupportedException("no replica lies here");

    public FilesystemMeter Meter { get; } = new();

    IDraftShelf IFilesystemGate.Drafts => Shelf;

    /// <summary>What everybody reads; null: there is no such file.</summary>
    public byte[]? Read(string path) =>
        Eos.Do(h => new Inform(h, path)) is FileInformation { File: var file } ? _bytes[file.Open] : null;

    public Task PauseAsync(TimeSpan time)
    {
        Eos.Now += time;
        Eos.AddFilesystem(1); // it reports
        return Task.CompletedTask;
    }

    public async Task<PeerReplica> StoreAsync(
        ChainGrant to,
        ulong? size,
        Func<Stream, CancellationToken, Task> write,
        Instant modified,
        CancellationToken cancel
    )
    {
        MayLose();
        var sent = new MemoryStream();
        try
        {
            await write(sent, cancel);
        }
        catch (IOException broken)
        {
            throw new PeerFault(Id, Errno.Communication, broken.Message);
        }
        var capability = to.Capability;
        var bytes = capability.Updates is { } basis ? Apply(_bytes[basis], sent.ToArray()) : sent.ToArray();
        Assert.Equal(size ?? (ulong)bytes.Length, (ulong)bytes.Length);
        _bytes[capability.Open] = bytes;
        var redirect = new Redirect(default, "", 0, "", to.Text, capability.File, capability.Open, 0);
        if (Eos.Commit(redirect, (ulong)bytes.Length, modified: modified) is FstProtocol.CommitRefused refused)
            throw new PeerFault(Id, refused.Why, refused.Text);
        MayLose();
        return new PeerReplica((ulong)bytes.Length, null);
    }

    public Task<IPeerBytes> ReadAsync(ChainGrant from, long offset, CancellationToken cancel) =>
        Task.FromResult<IPeerBytes>(new Sent(_bytes[from.Capability.Open].AsMemory((int)offset)));

    public Task<TransferId> BeginAsync(Capability capability, CancellationToken cancel) =>
        Task.FromResult(default(TransferId));

    public void End(TransferId transfer) { }

    public void Dispose() { }

    public Task SettleAsync(ChainGrant to, Settlement settlement, CancellationToken cancel) => throw NotAsked();

    public Task<int> FindStripeAsync(ChainGrant at, CancellationToken cancel) => throw NotAsked();

    public Task CommitAsync(FilesystemProtocol.Finish upload) => throw NotAsked();

    public Task HoldAsync(TransferId transfer, ReplicaRecord record) => throw NotAsked();

    public void Settle(FileId file, OpenId open, Settlement settlement) => throw NotAsked();

    public void FoundBad(ChainGrant replica, ReplicaFault fault) => throw NotAsked();

    private static NotSupportedException NotAsked() => new("open files leave that to the data servers");

    private Task<string> ReopenAsync(Reopening ask, CancellationToken cancel)
    {
        var holder = SignedCapability.Peek(ask.Capability)!.Grant.Uid;
        return Eos.Do(
            h => new HandleProtocol.Reopen(h, ask.Capability, ask.File, ask.Modified, ask.NewSize)
            {
                GoneSince = ask.GoneSince,
            },
            holder
        ) switch
        {
            Redirect redirect => Task.FromResult(redirect.Capability),
            Refused refused => throw new EosException(refused.Why, refused.Text),
            _ => throw new EosException(Errno.NoNetwork, "no gateway answered in time"),
        };
    }

    private void MayLose()
    {
        if (_chances.Of(Losing))
            throw new PeerFault(Id, Loss, "the simulated link breaks");
    }

    private static byte[] Apply(byte[] basis, ReadOnlySpan<byte> frames)
    {
        var file = basis.ToList();
        while (!frames.IsEmpty)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(frames[8..]);
            var bytes = length < 0 ? null : frames.Slice(12, length).ToArray();
            new FileChange(BinaryPrimitives.ReadInt64LittleEndian(frames), bytes).ApplyTo(file);
            frames = frames[(12 + Math.Max(length, 0))..];
        }
        return [.. file];
    }

    private sealed class Sent(ReadOnlyMemory<byte> bytes) : IPeerBytes
    {
        public Instant Modified => Instant.Epoch;

        public int? Stripe => null;

        public ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken cancel)
        {
            var length = Math.Min(into.Length, bytes.Length);
            bytes[..length].CopyTo(into);
            bytes = bytes[length..];
            return new(length);
        }

        public void Dispose() { }
    }
}
