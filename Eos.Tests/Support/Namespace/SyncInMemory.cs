using Eos.Api;
using Eos.Cli;
using Eos.Cli.Sync;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>A directory of a sync in an in-memory lab, whose files have a size but no contents.</summary>
internal sealed class SyncInMemory(ISyncDirectory real, EosClient client, NamespaceInMemory eos) : ISyncDirectory
{
    public Owner? Creator => real.Creator;

    public bool HasReservedNames => real.HasReservedNames;

    public uint? Team => real.Team;

    /// <summary>Runs <c>eos sync</c> between two directories of the lab, and returns all output.</summary>
    public static Task<string> RunAsync(SnapshotsInMemory tree, uint uid, string from, string to) =>
        new RestoreInMemory(tree).RunAsync(uid, async session =>
        {
            var client = session.Client;
            using var source = new EosDirectory(new(client), RemotePath.Parent(from));
            using var target = await EosTree.OpenTargetAsync(client, RemotePath.Parent(to), default);
            using var report = new SyncReport(session, listsChanges: true, isDryRun: false);
            using var run = new SyncRun(new(1, OwnerMap.Parse([]), new([])), report);
            await run.RunAsync(
                new SyncInMemory(source, client, tree.Eos),
                RemotePath.Name(from),
                new SyncInMemory(target, client, tree.Eos),
                RemotePath.Name(to),
                default
            );
            return 0;
        });

    public Task<Stream> ReadAsync(SyncEntry file, CancellationToken cancel) => Task.FromResult(Stream.Null);

    public async Task WriteAsync(SyncEntry file, Stream bytes, CancellationToken cancel)
    {
        var opened = await client.OpenWriteAsync(
            PathOf(file.Name),
            ((EosDirectory)real).OptionsFor(file),
            null,
            cancel
        );
        lock (eos.Parts)
            Assert.IsType<FstProtocol.Committed>(eos.Commit(opened, file.Size));
    }

    public ISyncDirectory Open(SyncEntry directory) => new SyncInMemory(real.Open(directory), client, eos);

    public string PathOf(string name) => real.PathOf(name);

    public Task<List<SyncEntry>> ListAsync(CancellationToken cancel) => real.ListAsync(cancel);

    public Task<SyncEntry?> DescribeAsync(string name, CancellationToken cancel) => real.DescribeAsync(name, cancel);

    public Task<List<DirectoryAccess>> ListAncestorsAsync(string name, CancellationToken cancel) =>
        real.ListAncestorsAsync(name, cancel);

    public SyncEntry Adapt(SyncEntry wanted, SyncEntry? existing) => real.Adapt(wanted, existing);

    public string? FindWidening(SyncEntry entry) => real.FindWidening(entry);

    public Task CreateAsync(SyncEntry entry, CancellationToken cancel) => real.CreateAsync(entry, cancel);

    public Task LinkAsync(string name, string first, CancellationToken cancel) => real.LinkAsync(name, first, cancel);

    public Task SetAsync(SyncEntry wanted, SyncEntry existing, CancellationToken cancel) =>
        real.SetAsync(wanted, existing, cancel);

    public Task RenameAsync(string from, string to, CancellationToken cancel) => real.RenameAsync(from, to, cancel);

    public Task RemoveAsync(SyncEntry entry, CancellationToken cancel) => real.RemoveAsync(entry, cancel);

    public void Flush() => real.Flush();

    public void Dispose() => real.Dispose();
}
