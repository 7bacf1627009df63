using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>A directory on an XRootD server or cluster, used as the source of a sync.</summary>
internal sealed class XRootDDirectory(XRootDDirectory.Server server, string path, XRootDDirectory? parent) : ISyncSource
{
    private const int ParallelStats = 16;

    private const int MaxLinkLength = 4096;

    /// <summary>The ids and mtimes of this directory and those above it, which are known after the listing.</summary>
    private ImmutableHashSet<(ulong Id, long Modified)> _ancestors = parent?._ancestors ?? [];

    /// <summary>
    /// The data servers seen so far. One that leaves the cluster during the sync must cause an error.
    /// </summary>
    private ImmutableHashSet<string> _dataServers = parent?._dataServers ?? [];

    public string Path => path;

    public Server Origin => server;

    private static XRootDLibrary Library => XRootDLibrary.Instance;

    private bool IsTop => parent is { HasParent: false };

    private bool HasParent => parent is not null;

    public static bool IsUrl(string typed) => typed.Split("://") is ["root" or "roots" or "xroot" or "xroots", _, ..];

    /// <summary>Opens a URL as a source in which the entry with the empty name is the URL's directory.</summary>
    public static XRootDDirectory Connect(string typed, DefaultEntryFactory entryFactory)
    {
        var mark = typed.IndexOf('?', StringComparison.Ordinal) is >= 0 and var at ? at : typed.Length;
        return typed[..mark].Split('/', 5) is [var scheme, "", { Length: > 0 } host, "", var top]
            ? new(new Server(scheme, host, typed[mark..], entryFactory), $"/{top.Trim('/')}", null)
            : throw new EosException(Errno.Invalid, $"{typed[..mark]}: expected a URL of the form root://HOST//PATH");
    }

    public string PathOf(string name) => server.UrlOf(Join(name));

    public ISyncSource Open(SyncEntry directory) => new XRootDDirectory(server, Join(directory.Name), this);

    public async Task<SyncEntry?> DescribeAsync(string name, CancellationToken cancel)
    {
        if (!server.IsEos && name.Contains('?', StringComparison.Ordinal))
            throw new EosException(Errno.Invalid, $"{PathOf(name)}: skipped because its name cannot be used in a URL");
        var status = await CallAsync(name, Library.Stat, cancel);
        if (status.IsDirectory)
            return server.Entries.Directory(name);

        // In CERN's EOS, only an open follows a link. A hard link looks empty, and a symbolic one as long as its text.
        if (status.Size <= MaxLinkLength && await CallAsync(name, Library.StatOpened, cancel) is var opened)
            status = opened.Size == status.Size ? status : opened;
        return server.Entries.File(name, status.Size, status.Modified);
    }

    /// <summary>Returns the directory's id and its modification time in seconds.</summary>
    public async Task<(ulong Id, long Modified)> IdentifyAsync(CancellationToken cancel)
    {
        var status = await CallAsync("", Library.Stat, cancel);
        return (status.Id, status.Modified.ToUnixTimeSeconds());
    }

    /// <summary>
    /// Throws unless listings will show all files. A redirector does not know of data servers that are down, so only
    /// the user can say how many there are. EOS lists from its own namespace.
    /// </summary>
    /// <param name="expected">The number of data servers, or null if the user has not given it.</param>
    public async Task RequireAllServersAsync(int? expected, CancellationToken cancel)
    {
        await IdentifyAsync(cancel); // Its error for a wrong URL or missing credentials is more precise.
        var locator = await CallAsync("", _ => server.Locator.Value, cancel);
        if (locator is null || await EosCommands.IsEosAsync(server, cancel))
            return;

        _dataServers = [.. await CallAsync("", _ => locator.Locate(path + server.Query), cancel)];
        var found = $"{PathOf("")}: the redirector knows {_dataServers.Count} data servers";
        if (expected is null)
            throw new EosException(
                Errno.Invalid,
                $"{found}, but not those that are down; give the number of all with --data-servers"
            );
        if (_dataServers.Count != expected)
            throw new EosException(Errno.TryAgain, $"{found}, but --data-servers is {expected}");
    }

    public async Task<List<SyncEntry>> ListAsync(CancellationToken cancel)
    {
        await RejectCycleAsync(cancel);
        var listed = await CallAsync("", ListNames, cancel);
        if (listed.Any(EosNames.IsInternal) && await EosCommands.IsEosAsync(server, cancel))
            listed.RemoveWhere(EosNames.IsInternal);

        var entries = new List<SyncEntry>();
        foreach (var names in listed.Order(StringComparer.Ordinal).Chunk(ParallelStats))
            entries.AddRange(await Task.WhenAll(names.Select(TryAsync)));
        return entries;

        async Task<SyncEntry> TryAsync(string name)
        {
            try
            {
                return name.Length == 0 || name.Contains('/', StringComparison.Ordinal)
                    ? throw new EosException(
                        Errno.Invalid,
                        $"{PathOf(name)}: skipped because its name is not a valid file name"
                    )
                    : (await DescribeAsync(name, cancel))!;
            }
            catch (EosException failure)
            {
                return DefaultEntryFactory.Failed(name, failure);
            }
        }
    }

    public async Task<Stream> ReadAsync(SyncEntry file, CancellationToken cancel)
    {
        var checksum =
            file.Checksum == Checksum.None ? await CallAsync(file.Name, Library.QueryChecksum, cancel) : file.Checksum;
        var opened = await CallAsync(file.Name, Library.OpenToRead, cancel);
        return new CheckedStream(
            PathOf(file.Name),
            (long)file.Size,
            (offset, into, _) =>
                new(CallAsync(file.Name, _ => Library.Read(opened, offset, into.Span), CancellationToken.None)),
            () => Library.Close(opened)
        )
        {
            Expected = checksum,
            BeforeEnd = async () =>
            {
                if (
                    await DescribeAsync(file.Name, cancel) is not { } now
                    || (now.Size, now.Modified) != (file.Size, file.Modified)
                )
                    throw new EosException(Errno.TryAgain, $"{PathOf(file.Name)}: has changed while it was copied");
            },
        };
    }

    public void Dispose() { }

    private string Join(string name) => name.Length == 0 ? path : RemotePath.Join(path, name);

    /// <summary>Detects a symbolic link to an ancestor, which a server presents as an ordinary directory.</summary>
    private async Task RejectCycleAsync(CancellationToken cancel)
    {
        for (var above = path; IsTop && above != "/"; )
        {
            try
            {
                above = RemotePath.Parent(above);
                _ancestors = _ancestors.Add(await new XRootDDirectory(server, above, null).IdentifyAsync(cancel));
            }
            catch (EosException)
            {
                break; // The server does not export this directory.
            }
        }

        var own = await IdentifyAsync(cancel);
        if (!IsTop && own.Id != 0 && _ancestors.Contains(own))
            throw new EosException(Errno.Loop, $"{PathOf("")}: skipped because it is a link to a directory above it");
        _ancestors = _ancestors.Add(own);
    }

    /// <summary>Lists the directory on every data server, because a redirector lists only one of them.</summary>
    private HashSet<string> ListNames(string url)
    {
        if (server.Locator.Value is not { } locator)
            return [.. Library.List(url)];

        HashSet<string>? names = null;
        foreach (var address in _dataServers = _dataServers.Union(locator.Locate(path + server.Query)))
        {
            try
            {
                var found = Library.List(server.UrlOf(path, address) + server.Query);
                (names ??= []).UnionWith(found);
            }
            catch (EosException failure) when (failure.Why != Errno.NoEntry)
            {
                throw new EosException(failure.Why, $"on the data server {address}: {failure.Message}");
            }
            catch (EosException)
            {
                // This server has no file in the directory.
            }
        }

        return names ?? throw new EosException(Errno.NoEntry, "no data server has this directory");
    }

    private async Task<T> CallAsync<T>(string name, Func<string, T> call, CancellationToken cancel)
    {
        try
        {
            return await Task.Run(() => call(server.RequestOf(Join(name))), cancel).WaitAsync(cancel);
        }
        catch (EosException failure)
        {
            throw new EosException(failure.Why, $"{PathOf(name)}: {failure.Message}");
        }
    }

    /// <summary>The server that the URL names.</summary>
    /// <param name="Host">The host and port, after an optional <c>USER@</c>.</param>
    /// <param name="Query">
    /// The query string with its <c>?</c>, or empty. It may hold a token, so messages omit it.
    /// </param>
    internal sealed record Server(string Scheme, string Host, string Query, DefaultEntryFactory Entries)
    {
        /// <summary>The locator if the server is a redirector; otherwise null.</summary>
        public Lazy<XRootDLocator?> Locator { get; } =
            new(() =>
                new XRootDLocator($"{Scheme}//{Host}/{Query}") is var locator && locator.IsRedirector() ? locator : null
            );

        /// <summary>Whether the server decodes paths, so that they can contain a question mark.</summary>
        public bool IsEos { get; init; }

        /// <summary>The text that EOS replaces with an ampersand in a path that is not encoded.</summary>
        public const string SealedAmpersand = "#AND#";

        /// <summary>Encodes a path for a request to EOS that has <c>eos.encodepath=1</c>.</summary>
        public static string Encode(string path) =>
            $"/#curl#{string.Join('/', path.Split('/').Select(Uri.EscapeDataString))}";

        /// <summary>Returns the URL of a path with the query string.</summary>
        public string RequestOf(string path) =>
            path.Contains('?', StringComparison.Ordinal)
            || (IsEos && (path.Contains(SealedAmpersand, StringComparison.Ordinal) || path.Any(char.IsControl)))
                ? $"{UrlOf(Encode(path))}{(Query.Length > 0 ? $"{Query}&" : "?")}eos.encodepath=1"
                : UrlOf(path) + Query;

        public string UrlOf(string path, string? address = null) =>
            $"{Scheme}//{(address is null ? Host : Host[..(Host.LastIndexOf('@') + 1)] + address)}/{path}";
    }
}
