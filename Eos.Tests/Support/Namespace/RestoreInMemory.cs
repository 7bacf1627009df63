using System.Runtime.CompilerServices;
using Eos.Api;
using Eos.Cli;
using Eos.Cli.Copying;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support;

/// <summary>Runs <c>snapshot restore</c> in an in-memory lab. The size of a file stands for its contents.</summary>
internal sealed class RestoreInMemory(SnapshotsInMemory tree) : IGatewayLink, IRestoreCopier
{
    public TransferSettings Transfer { get; } =
        TransferSettings.From(new Settings(Settings.Reference, "eos.client.transfer"));

    public int MaxConcurrency => 1;

    /// <summary>Runs before each request, and returns after how many of its messages the gateway dies.</summary>
    public Func<IRequest, int?> BeforeRequest { get; set; } = _ => null;

    public string Snapshot { get; set; } = "s";

    /// <summary>Changes each request on its way to the gateway.</summary>
    public Func<IRequest, IRequest> Rewrite { get; set; } = request => request;

    private NamespaceInMemory Eos => tree.Eos;

    /// <summary>Restores with <c>--exact</c>, and returns all output.</summary>
    public Task<string> ExactAsync(uint uid, string path, bool isDryRun = false, bool isConfirmed = true) =>
        ExactAsync(uid, path, new RestoreOptions { IsDryRun = isDryRun, IsConfirmed = isConfirmed });

    public Task<string> ExactAsync(uint uid, string path, RestoreOptions options) =>
        RunAsync(uid, session => new ExactRestore(session, this, options, default).RunAsync(path, Snapshot));

    /// <summary>Restores without <c>--exact</c>, by default with <c>--force</c>.</summary>
    public Task<string> ForceAsync(uint uid, string path, string? to = null, bool overwrites = true) =>
        DefaultAsync(uid, path, new() { Replaces = overwrites }, to);

    public Task<string> DefaultAsync(uint uid, string path, RestoreOptions options, string? to = null) =>
        RunAsync(uid, session => new SnapshotRestore(session, this, options, default).RunAsync(path, Snapshot, to));

    /// <summary>Describes every entry of a live tree, from the states of its directories.</summary>
    public List<string> Describe(string top)
    {
        var lines = new List<string>();
        var firstNames = new Dictionary<FileId, string>();
        Eos.ClearPathCache();
        Visit(top);
        return lines;

        void Visit(string path)
        {
            var self = Assert.IsType<DirectoryInformation>(Eos.Do(head => new Inform(head, path))).Directory;
            var state = Eos.State(self.Id);
            lines.Add(
                $"{path}/ {self.Owner} {self.Mode} {self.SetIds} {self.Times.Modified} {TextOf(self.Attributes)} "
                    + $"{self.IsQuotaNode} {string.Join(',', state.Quota.Limits)}"
            );
            var page = (DirectoryProtocol.Page)
                Eos.Tell(new DirectoryProtocol.ReadPage(self.Id, Eos.Head().Op, "", 1000))!;
            foreach (
                var entry in page.Entries.Where(entry => !HiddenNames.IsShared(entry.Name) && entry.Name != "proc")
            )
            {
                if (entry is FileEntry { File: var file })
                    Add($"{path}/{entry.Name}", self.Id, file);
                else
                    Visit($"{path}/{entry.Name}");
            }
        }

        void Add(string path, DirectoryId directory, FileRecord file)
        {
            if (file.IsHardLink)
                file = Eos.Do(context =>
                    new SharedFiles(DirectorySession.OfRoot(Eos.Facts, context)).FindAsync(directory, file.Link)
                )!.File.File;
            firstNames.TryAdd(file.Id, path);
            lines.Add(
                $"{path} {(file.IsLink ? file.Link : $"size={tree.Read(path)}")} {file.Owner} {file.Mode} "
                    + $"{file.SetIds} {file.Times.Modified} {file.Special} {TextOf(file.Attributes)} "
                    + firstNames[file.Id]
            );
        }

        static string TextOf(IEnumerable<KeyValuePair<string, string>> attributes) =>
            string.Join(',', attributes.Where(one => !one.Key.StartsWith("sys.eos.")));
    }

    public async Task<FileId> CopyAsync(
        EosClient client,
        RestoreNode file,
        string path,
        PutOptions options,
        CancellationToken cancel
    )
    {
        await client.OpenReadAsync(file.Source, null, null, cancel);
        var size = tree.Read(file.Source);
        var opened = await client.OpenWriteAsync(path, options with { Size = size }, null, cancel);
        Assert.IsType<FstProtocol.Committed>(Eos.Commit(opened, size));
        return opened.File;
    }

    public async IAsyncEnumerable<IReply> AskAsync(IRequest request, [EnumeratorCancellation] CancellationToken cancel)
    {
        await Task.CompletedTask;
        IFinal? answer;
        lock (Eos.Parts)
        {
            var limit = BeforeRequest(request);
            answer =
                request is AskVersion
                    ? new InstanceVersion(request.Head.Op, "eosdev", "", "") { Format = (uint)Eos.Facts.Format }
                    : Eos.DoUntil(Rewrite(request), limit ?? int.MaxValue);
            if (limit is not null)
                throw new EosException(Errno.NoNetwork, "interrupted");
        }
        yield return answer!;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Runs a command, and returns its output and its error.</summary>
    public async Task<string> RunAsync(uint uid, Func<Session, Task<int>> run)
    {
        Eos.ClearPathCache();
        using var output = new StringWriter { NewLine = "\n" };
        var terminal = new Terminal(output, output, Stream.Null, Stream.Null, false, false);
        await using var session = new Session(terminal, _ => new EosClient(this, Eos.Head(uid).Claim), Names.Local);
        try
        {
            await run(session);
            return $"{output}";
        }
        catch (EosException error)
        {
            return $"{output}{error.Why}: {error.Message}";
        }
    }
}
