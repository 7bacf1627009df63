using System.Text;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// Creates small files in all directories, with one sequential worker per directory and endpoint. Outcomes are recorded
/// in the directory's <see cref="CreateLedger"/>. Some creates are attempted without permission.
/// </summary>
/// <param name="removes">A worker removes one in this many files again; 0 means none.</param>
internal sealed class CreateLoad(QdbProcesses nodes, IReadOnlyList<CreateLedger> books, TimeSpan pause, int removes = 0)
    : IAsyncDisposable
{
    /// <summary>The mode of the directories (0755): only root may write.</summary>
    public const uint RootOnlyMode = 0x1ed;

    private const int RefusedOneOf = 20;
    private const uint UnprivilegedUid = 1234;
    private readonly Dictionary<
        int,
        (EosClient Root, EosClient Stranger, CancellationTokenSource Enough, Task Makers)
    > _gateways = [];
    private int _round;

    /// <summary>Starts workers that connect to the given node first. Its previous workers must have stopped.</summary>
    public void Open(int endpoint)
    {
        var root = nodes.Client(endpoint);
        var stranger = nodes.Client(endpoint, uid: UnprivilegedUid);
        var enough = new CancellationTokenSource();
        var round = ++_round;
        _gateways.Add(
            endpoint,
            (
                root,
                stranger,
                enough,
                Task.WhenAll(
                    books.Select(book => MakeAsync(root, stranger, book, $"d{endpoint}-{round}", enough.Token))
                )
            )
        );
    }

    /// <summary>Stops the workers of an endpoint after their current operations.</summary>
    public async Task CloseAsync(int endpoint)
    {
        if (!_gateways.Remove(endpoint, out var open))
            return;
        await open.Enough.CancelAsync();
        await open.Makers;
        await open.Root.DisposeAsync();
        await open.Stranger.DisposeAsync();
        open.Enough.Dispose();
    }

    public async Task CloseAllAsync()
    {
        foreach (var endpoint in _gateways.Keys.ToList())
            await CloseAsync(endpoint);
    }

    /// <summary>Compares all directory listings with the recorded outcomes, and optionally reads every file.</summary>
    public async Task<IReadOnlyList<string>> FaultsAsync(bool bytes = false)
    {
        var faults = new List<string>();
        await using var client = nodes.Client(0);
        foreach (var book in books)
        {
            var listed = await client.ListAsync(book.Path).Select(e => e.Name).ToHashSetAsync();
            if (book.Fault(listed) is { } fault)
                faults.Add(fault);
            if (!bytes)
                continue;
            await Parallel.ForEachAsync(listed, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (name, _) =>
            {
                var path = $"{book.Path}/{name}";
                var read = new MemoryStream();
                await client.GetAsync(path, read); // Also verifies the checksum.
                if (read.ToArray().AsSpan().SequenceEqual(BytesOf(path)))
                    return;
                lock (faults)
                    faults.Add($"{path} has other bytes");
            });
        }
        return faults;
    }

    public async ValueTask DisposeAsync() => await CloseAllAsync();

    private async Task MakeAsync(
        EosClient root,
        EosClient stranger,
        CreateLedger book,
        string maker,
        CancellationToken enough
    )
    {
        using var pace = new PeriodicTimer(pause);
        try
        {
            for (var n = 0; ; n++)
            {
                await pace.WaitForNextTickAsync(enough);
                var name = $"{maker}-{n}";
                book.Begin(name);
                if (n % RefusedOneOf == 0)
                {
                    await TryRunAsync(() => PutAsync(stranger, book, name));
                    book.End(name, CreateLedger.CreateOutcome.Refused);
                    continue;
                }
                if (!await TryRunAsync(() => PutAsync(root, book, name)))
                    continue;
                book.End(name, CreateLedger.CreateOutcome.Stored);
                if (removes == 0 || n % removes != 0)
                    continue;
                book.Begin(name);
                if (await TryRunAsync(() => root.RemoveAsync($"{book.Path}/{name}")))
                    book.End(name, CreateLedger.CreateOutcome.Removed);
            }
        }
        catch (OperationCanceledException)
        {
            // The load was stopped.
        }
    }

    /// <summary>Derives the contents of a file from its path.</summary>
    private static byte[] BytesOf(string path) =>
        Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(path + "\n", 20)));

    private static Task PutAsync(EosClient client, CreateLedger book, string name) =>
        client.PutAsync($"{book.Path}/{name}", new MemoryStream(BytesOf($"{book.Path}/{name}")));

    /// <summary>Returns false if the operation was rejected or its outcome is unknown.</summary>
    private static async Task<bool> TryRunAsync(Func<Task> deed)
    {
        try
        {
            await deed();
            return true;
        }
        catch (EosException)
        {
            return false;
        }
    }
}
