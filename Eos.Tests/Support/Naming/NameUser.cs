using Eos.Tests.Support.Raft;

namespace Eos.Tests.Support.Naming;

/// <summary>
/// Does everyday jobs in the few folders of a round, such as replacing a file or moving a folder aside. A witness on
/// another node uses the file's path before each job, which fills its caches, and again right after it.
/// </summary>
/// <param name="nextFault">Returns a task that completes when the next fault has begun.</param>
internal sealed class NameUser(INameSite site, SimRandom random, NameRound round, Func<Task<NameFault>> nextFault)
{
    private const int MaxPolls = 6;

    private static readonly string[] Folders = ["a", "a/x", "a/x", "a/x/y", "b/x"],
        Files = ["f.dat", "f.dat", "g.dat"];

    /// <summary>The node whose clients do the current job.</summary>
    private int _node;
    private NameClient _witness = NameClient.All[0];

    public async Task RunAsync(int jobs)
    {
        Func<string, Task>[] kinds =
        [
            BackUpAsync,
            ReplaceAsync,
            MoveElsewhereAsync,
            MoveFolderAsideAsync,
            MoveFolderAsideAsync,
            PublishFolderAsync,
            RemoveAndStoreAsync,
            RemoveFolderAsync,
            RemoveTreeAsync,
            RemoveKeysAsync,
            PruneFoldersAsync,
        ];
        for (var job = 0; job < jobs && !round.IsInDoubt; job++)
        {
            var file = await PrepareAsync();
            var fault = random.Chance(0.4) ? await AwaitFaultAsync(file) : null;
            if (fault is null)
                await site.PauseAsync(random.Between(0, random.Chance(0.2) ? 1500 : 20));

            if (fault?.PeerOf(_witness.Node) is { } peer && random.Chance(0.6))
            {
                await MoveBehindCutAsync(file, peer);
                continue;
            }

            await random.Pick(kinds)(file);
            await UseAsync(_witness, file);
        }
    }

    /// <summary>Picks the next job's node, witness and file, and lets the witness read that file.</summary>
    private async Task<string> PrepareAsync()
    {
        _node = 1 + random.Below(INameSite.Nodes);
        _witness = round.PickClient(CallKind.Read, avoidedNode: _node);
        var file = PickFile();
        if (await round.CallAsync(_witness, new(CallKind.Read, file)) == CallOutcome.NotFound)
        {
            await StoreAsync(file);
            await round.CallAsync(_witness, new(CallKind.Read, file));
        }

        return file;
    }

    /// <summary>Keeps the witness's caches filled until a fault begins. Returns null if none does soon.</summary>
    private async Task<NameFault?> AwaitFaultAsync(string file)
    {
        var fault = nextFault();
        for (var poll = 0; poll < MaxPolls; poll++)
        {
            if (await Task.WhenAny(fault, site.PauseAsync(random.Between(400, 1200))) == fault)
                return await fault;
            await round.CallAsync(_witness, new(CallKind.Read, file));
        }

        return null;
    }

    /// <summary>Moves a folder through a node that cannot reach the witness, which then stores a file in it.</summary>
    private async Task MoveBehindCutAsync(string file, int node)
    {
        _node = node;
        var folder = PickFolderAbove(file);
        await ChangeAsync(CallKind.Rename, folder, $"{folder}-{round.NextNumber()}");
        await StoreAsync(_witness, file);
    }

    private string PickFile() => $"{random.Pick(Folders)}/{random.Pick(Files)}";

    /// <summary>Picks one of the folders on a file's path.</summary>
    private string PickFolderAbove(string file)
    {
        var names = file.Split('/');
        return string.Join('/', names[..(1 + random.Below(names.Length - 1))]);
    }

    private string NewContents() => $"{10_000_000 + round.NextNumber()}";

    private Task<CallOutcome> ChangeAsync(CallKind kind, string path, string argument = "") =>
        ChangeAsync(new(kind, path, argument));

    private Task<CallOutcome> ChangeAsync(NameRequest request) =>
        round.ChangeAsync(random.Pick([.. OwnClients().Where(client => client.Supports(request.Kind))]), request);

    private IEnumerable<NameClient> OwnClients() => NameClient.All.Where(client => client.Node == _node);

    private NameClient OwnS3Client() => new(NameProtocol.S3, _node);

    private Task<CallOutcome> StoreAsync(NameClient client, string file) =>
        round.ChangeAsync(
            client,
            new(client.Supports(CallKind.Upload) ? CallKind.Upload : CallKind.Write, file, NewContents())
        );

    /// <summary>Stores a file, and creates its folders if they are missing.</summary>
    private async Task StoreAsync(string file)
    {
        var client = random.Chance(0.3) ? OwnS3Client() : random.Pick([.. OwnClients()]);
        if (await StoreAsync(client, file) != CallOutcome.NotFound)
            return;

        await MakeFoldersAsync(NameTree.ParentOf(file));
        await StoreAsync(client, file);
    }

    private async Task MakeFoldersAsync(string folder)
    {
        if (await ChangeAsync(CallKind.MakeFolder, folder) != CallOutcome.NotFound || !folder.Contains('/'))
            return;

        await MakeFoldersAsync(NameTree.ParentOf(folder));
        await ChangeAsync(CallKind.MakeFolder, folder);
    }

    private Task UseAsync(NameClient witness, string file) =>
        random.Below(8) switch
        {
            0 => StoreAsync(witness, file),
            1 => StoreAsync(witness, $"{NameTree.ParentOf(file)}/beside.dat"),
            2 => round.ChangeAsync(witness, new(CallKind.Remove, file)),
            3 when witness.Supports(CallKind.Update) => round.ChangeAsync(
                witness,
                new(CallKind.Update, file, NewContents())
            ),
            4 when witness.Supports(CallKind.Rename) => round.ChangeAsync(witness, Replacement(file, $"{file}.bak")),
            5 => round.CallAsync(witness, new(CallKind.List, NameTree.ParentOf(file))),
            _ => round.CallAsync(witness, new(CallKind.Read, file)),
        };

    private static NameRequest Replacement(string from, string to) =>
        new(CallKind.Rename, from, to) { Replaces = true };

    private async Task BackUpAsync(string file)
    {
        await ChangeAsync(Replacement(file, $"{file}.bak"));
        await StoreAsync(file);
    }

    private async Task ReplaceAsync(string file)
    {
        await StoreAsync($"{file}.new");
        await ChangeAsync(Replacement($"{file}.new", file));
    }

    private async Task MoveElsewhereAsync(string file)
    {
        if (PickFile() is var target && target != file)
            await ChangeAsync(Replacement(file, target));
        await StoreAsync(file);
    }

    private async Task MoveFolderAsideAsync(string file)
    {
        var folder = PickFolderAbove(file);
        var aside = $"{(random.Chance(0.7) ? folder : "moved")}-{round.NextNumber()}";
        await ChangeAsync(CallKind.Rename, folder, aside);
        await StoreAsync(file);
    }

    /// <summary>Prepares a folder under another name, swaps it in, and goes on working in it.</summary>
    private async Task PublishFolderAsync(string file)
    {
        var folder = PickFolderAbove(file);
        var prepared = $"new-{round.NextNumber()}";
        await StoreAsync(prepared + file[folder.Length..]);
        await ChangeAsync(CallKind.Rename, folder, $"old-{round.NextNumber()}");
        await ChangeAsync(CallKind.Rename, prepared, folder);
        await RemoveAndStoreAsync(file);
    }

    private async Task RemoveAndStoreAsync(string file)
    {
        var remove = new NameRequest(CallKind.Remove, file);
        await (random.Chance(0.5) ? round.ChangeAsync(OwnS3Client(), remove) : ChangeAsync(remove));
        if (random.Chance(0.8))
            await StoreAsync(file);
    }

    private async Task RemoveFolderAsync(string file)
    {
        await ChangeAsync(CallKind.Remove, file);
        await ChangeAsync(CallKind.RemoveFolder, NameTree.ParentOf(file));
        await StoreAsync(file);
    }

    private async Task RemoveTreeAsync(string file)
    {
        await ChangeAsync(CallKind.RemoveTree, PickFolderAbove(file));
        await StoreAsync(file);
    }

    /// <summary>Empties folders with one DeleteObjects, while another node stores a file in one of them.</summary>
    private async Task RemoveKeysAsync(string file)
    {
        string[] others = [$"{file}.bak", PickFile(), PickFile()];
        var batch = new NameRequest(CallKind.Remove, file) { OtherKeys = [.. others.Distinct().Except([file])] };
        var removing = round.ChangeAsync(OwnS3Client(), batch);
        await site.PauseAsync(random.Between(0, 40));
        await StoreAsync(new(NameProtocol.S3, 1 + (_node % INameSite.Nodes)), $"{NameTree.ParentOf(file)}/beside.dat");
        await removing;
    }

    /// <summary>Stores a key in a folder that a DeleteObjects has pruned, while it is busy with others.</summary>
    private async Task PruneFoldersAsync(string file)
    {
        var top = $"keys-{round.NextNumber()}";
        var (old, next, other) = ($"{top}/p/q/r/s/old.dat", $"{top}/p/q/r/s/next.dat", $"{top}/t/u/v/other.dat");
        foreach (var key in (string[])[$"{top}/p/q/r/stays.dat", other, old])
            await StoreAsync(OwnS3Client(), key);
        await round.CallAsync(_witness, new(CallKind.Read, old));

        var thirdNode = Enumerable.Range(1, INameSite.Nodes).Except([_node, _witness.Node]).First();
        var writer = new NameClient(NameProtocol.S3, thirdNode);
        var removing = round.ChangeAsync(OwnS3Client(), new(CallKind.Remove, old) { OtherKeys = [other, file] });
        await AwaitRemovalAsync(writer, old);
        await site.PauseAsync(random.Between(0, 20));
        await StoreAsync(writer, next);
        await UseAsync(_witness, next);
        await removing;
    }

    private async Task AwaitRemovalAsync(NameClient client, string file)
    {
        for (var poll = 0; poll < MaxPolls; poll++)
        {
            if (await round.CallAsync(client, new(CallKind.Stat, file)) != CallOutcome.Done)
                return;
            await site.PauseAsync(random.Between(0, 10));
        }
    }
}
