using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// Implements <c>ls -R</c>: lists a directory and then its subdirectories, each under its path. The first pages of
/// upcoming directories are prefetched.
/// </summary>
internal sealed class TreeListing(Session session, bool isDetailed, bool all)
{
    /// <summary>The number of directories whose first page is prefetched.</summary>
    private const int PrefetchCount = 8;

    private readonly Stack<(string Path, string Shown)> _next = new();
    private readonly Dictionary<string, (IAsyncEnumerator<Entry> Entries, Task<bool> First)> _prefetched = [];

    /// <summary>Lists the tree and returns the errno of the last directory that failed, or 0.</summary>
    /// <param name="print">Prints the heading and the entries of one directory.</param>
    public async Task<int> RunAsync(
        string path,
        string shown,
        Func<string, IAsyncEnumerable<Entry>, Task> print,
        CancellationToken cancel
    )
    {
        var code = 0;
        _next.Push((path, shown));
        while (_next.TryPop(out var directory))
        {
            var below = new List<(string Path, string Shown)>();
            try
            {
                await print($"{directory.Shown}:", EntriesOf(directory, below, cancel));
            }
            catch (EosException failure) when (failure.Why != Errno.NoNetwork && directory.Path != path)
            {
                if (failure.Why != Errno.NoEntry)
                    code = Failure.Report(session.Terminal, session.Options.Form, failure);
            }
            foreach (var child in below.AsEnumerable().Reverse())
                _next.Push(child);
            foreach (var (ahead, _) in _next.Take(PrefetchCount))
                Prefetch(ahead, cancel);
            if (_next.Count > 0 && session.Options.Form == Form.Human)
                session.Out.WriteLine();
        }
        return code;
    }

    private async IAsyncEnumerable<Entry> EntriesOf(
        (string Path, string Shown) directory,
        List<(string Path, string Shown)> below,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancel
    )
    {
        Prefetch(directory.Path, cancel);
        _prefetched.Remove(directory.Path, out var begun);
        await using var entries = begun.Entries;
        for (var more = await begun.First; more; more = await entries.MoveNextAsync())
        {
            var entry = entries.Current;
            if (entry.Kind == EntryKind.Directory && entry.Name is not ("." or ".."))
                below.Add((RemotePath.Join(directory.Path, entry.Name), RemotePath.Join(directory.Shown, entry.Name)));
            yield return entry;
        }
    }

    private void Prefetch(string path, CancellationToken cancel)
    {
        if (_prefetched.ContainsKey(path))
            return;
        var entries = LsCommand
            .Entries(session, path, isDetailed, all, globbing: false, cancel)
            .GetAsyncEnumerator(cancel);
        _prefetched.Add(path, (entries, entries.MoveNextAsync().AsTask()));
    }
}
