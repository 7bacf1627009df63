using System.Runtime.CompilerServices;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Copying;

/// <summary>
/// Expands the wildcards * ? [ ] in remote paths on the client, as CERN's EOS does. An entry with the literal name
/// takes precedence. Wildcards are allowed only in the last path component.
/// </summary>
internal static class GlobExpander
{
    /// <summary>Checks whether a path contains wildcards and is not the literal name of an existing entry.</summary>
    public static async Task<bool> IsPatternAsync(EosClient client, string path, CancellationToken cancel)
    {
        if (!Glob.IsPattern(path))
            return false;
        try
        {
            await client.InfoAsync(path, cancel); // This also finds a dangling symbolic link.
            return false;
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return true;
        }
    }

    /// <summary>Returns the entries that match a pattern, in name order.</summary>
    public static async IAsyncEnumerable<Entry> EntriesAsync(
        EosClient client,
        string path,
        bool detailed,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        var parent = RemotePath.Parent(path);
        if (await IsPatternAsync(client, parent, cancel))
            throw new EosException(
                Errno.Invalid,
                $"wildcards are allowed only in the last component of a path: {path}"
            );
        var pattern = RemotePath.Name(path);
        await foreach (var entry in client.ListAsync(parent, detailed, cancel))
            if (Glob.IsMatch(pattern, entry.Name))
                yield return entry;
    }

    /// <summary>Returns the paths that match a pattern, or the path itself if it is not a pattern.</summary>
    public static async Task<IReadOnlyList<string>> PathsAsync(
        EosClient client,
        string path,
        bool globbing,
        CancellationToken cancel
    )
    {
        if (!globbing || !await IsPatternAsync(client, path, cancel))
            return [path];
        var paths = new List<string>();
        await foreach (var entry in EntriesAsync(client, path, detailed: false, cancel))
            paths.Add(RemotePath.Join(RemotePath.Parent(path), entry.Name));
        return paths.Count > 0 ? paths : throw new EosException(Errno.NoEntry, $"no match for {path}");
    }
}
