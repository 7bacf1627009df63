using System.Text;
using Eos.Api;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Streams a directory as an uncompressed ZIP file. Symbolic links and the private entries of others are skipped. Any
/// other unreadable file aborts the download.
/// </summary>
internal static class ConsoleArchives
{
    /// <summary>Limits memory use, since the list of entries is kept until the archive is complete.</summary>
    private const int MaxEntries = 100_000;

    private const string NoteName = "OMITTED-FILES.txt";

    public static Task DownloadAsync(ConsoleCall call)
    {
        var top = new NamespaceCall(call.Http, call.Client, call["path"], IsDav: true);
        var selected = call["names"].Split('/', StringSplitOptions.RemoveEmptyEntries).ToHashSet();
        var hashes = call["hashes"].Split('/', StringSplitOptions.RemoveEmptyEntries).ToHashSet();
        var prefix = NamespaceCall.Join(top.Name, "").Length;
        return SendAsync(top, call.Dependencies.Contents, async (path, entry) =>
            (path.IndexOf('/', prefix) >= 0 || IsSelected(entry.Name))
            && await ConsoleAccess.MayReadAsync(call.Client, path, entry, call.Cancel)
        );

        bool IsSelected(string name) =>
            selected.Count + hashes.Count == 0 || selected.Contains(name) || hashes.Contains(HashOf(name));
    }

    /// <param name="includes">Decides by its path whether an entry, with everything below it, is included.</param>
    /// <param name="describeOmitted">Returns a note on what was left out, or null if none is needed.</param>
    public static async Task SendAsync(
        NamespaceCall call,
        ContentsRequests transfers,
        Func<string, Entry, Task<bool>> includes,
        Func<string?>? describeOmitted = null
    )
    {
        var path = call.Name;
        transfers.RequireTls(call.Http.Request);
        var entries = new List<(string Name, Entry Entry)>();
        await CollectAsync(call, path, "", includes, entries);

        ConsoleFiles.SetDisposition(call.Http.Response, $"{(path == "/" ? "eos" : path.Split('/')[^1])}.zip");
        call.Http.Response.ContentType = "application/zip";
        await call.Http.Response.StartAsync(call.Cancel);
        if (HttpMethods.IsHead(call.Request.Method))
            return;

        var archive = new ZipWriter(call.Response.Body);
        var names = ArchiveNamesOf([.. entries.Select(one => one.Name)]);
        foreach (var (name, entry) in entries)
        {
            var modified = entry.Attributes.Times.Modified.ToDateTimeOffset();
            if (entry.Kind == EntryKind.File)
                await archive.AddFileAsync(names[name], modified, (long)entry.Size, CopyAsync, call.Cancel);
            else
                await archive.AddDirectoryAsync(names[name], modified, call.Cancel);

            Task CopyAsync(Stream to) => call.Client.GetAsync(NamespaceCall.Join(path, name), to, cancel: call.Cancel);
        }
        if (describeOmitted?.Invoke() is { } note)
            await AddNoteAsync(archive, note, [.. names.Values], call.Cancel);
        await archive.FinishAsync(call.Cancel);
    }

    /// <summary>Returns the FNV-1a hash of a name. The hashes of a whole page of entries fit into a URL.</summary>
    private static string HashOf(string name)
    {
        const ulong basis = 0xcbf29ce484222325,
            prime = 0x100000001b3;
        return $"{Encoding.UTF8.GetBytes(name).Aggregate(basis, (hash, next) => unchecked((hash ^ next) * prime)):x}";
    }

    private static Task AddNoteAsync(ZipWriter archive, string text, HashSet<string> taken, CancellationToken cancel)
    {
        var name = NoteName;
        while (taken.Contains(name))
            name = $"_{name}";

        var bytes = Encoding.UTF8.GetBytes(text);
        var now = SystemClock.Instance.Now.ToDateTimeOffset();
        return archive.AddFileAsync(name, now, bytes.Length, to => to.WriteAsync(bytes, cancel).AsTask(), cancel);
    }

    /// <summary>Replaces backslashes, which separate names on Windows, by enough underscores to stay unique.</summary>
    /// <param name="paths">Relative paths, each after that of its directory.</param>
    internal static Dictionary<string, string> ArchiveNamesOf(string[] paths)
    {
        var taken = paths.ToHashSet();
        var names = new Dictionary<string, string>();
        foreach (var path in paths)
        {
            var slash = path.LastIndexOf('/');
            var (parent, name) = (slash < 0 ? "" : path[..slash], path[(slash + 1)..]);
            var safe = name;
            for (var filler = "_"; safe.Contains('\\'); filler += "_")
            {
                var candidate = name.Replace("\\", filler);
                if (taken.Add(path[..(slash + 1)] + candidate))
                    safe = candidate;
            }
            names[path] = slash < 0 ? safe : $"{names[parent]}/{safe}";
        }

        return names;
    }

    private static async Task CollectAsync(
        NamespaceCall call,
        string directory,
        string prefix,
        Func<string, Entry, Task<bool>> includes,
        List<(string, Entry)> entries
    )
    {
        await foreach (var entry in call.Client.ListAsync(directory, cancel: call.Cancel))
        {
            if (
                entry.Kind == EntryKind.Link
                || !EntryRoles.OfName(entry.Name).IsListed()
                || !await includes(NamespaceCall.Join(directory, entry.Name), entry)
            )
                continue;
            if (entries.Count == MaxEntries)
                throw new EosException(
                    Errno.TooBig,
                    $"an archive can have at most {MaxEntries} entries: use 'eos cp -r'"
                );
            entries.Add((prefix + entry.Name, entry));
            if (entry.Kind == EntryKind.Directory)
                await CollectAsync(
                    call,
                    NamespaceCall.Join(directory, entry.Name),
                    $"{prefix}{entry.Name}/",
                    includes,
                    entries
                );
        }
    }
}
