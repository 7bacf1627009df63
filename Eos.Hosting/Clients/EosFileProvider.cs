using System.Collections;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.Extensions.FileProviders;
using Microsoft.Extensions.Primitives;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Hosting;

/// <summary>
/// Provides the files under a directory, for example to ASP.NET Core's static file middleware. It hides versions,
/// unfinished uploads, inaccessible files and symbolic links that leave the directory. Its methods block until a node
/// responds, and throw <see cref="EosException"/> if none does or access to the directory is denied.
/// </summary>
public sealed class EosFileProvider : IFileProvider
{
    private readonly EosClient _client;
    private readonly string _root;

    /// <summary>Initializes a provider.</summary>
    /// <param name="client">The client whose permissions apply.</param>
    /// <param name="root">The absolute path of the directory.</param>
    public EosFileProvider(EosClient client, string root)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(root);
        _client = client;
        _root = root.StartsWith('/')
            ? root.TrimEnd('/')
            : throw new ArgumentException("the path must be absolute", nameof(root));
    }

    /// <inheritdoc/>
    public IFileInfo GetFileInfo(string subpath) =>
        Blocking.Run(() => FindAsync(subpath)) is { Entry.Kind: EntryKind.File } file
            ? new Item(_client, file.Path, file.Entry)
            : new NotFoundFileInfo(subpath);

    /// <inheritdoc/>
    public IDirectoryContents GetDirectoryContents(string subpath) =>
        Blocking.Run(() => FindAsync(subpath)) is { Entry.Kind: EntryKind.Directory } directory
            ? new Contents(this, subpath, directory.Path)
            : NotFoundDirectoryContents.Singleton;

    /// <summary>Returns a token that never reports a change.</summary>
    /// <param name="filter">Not used.</param>
    public IChangeToken Watch(string filter) => NullChangeToken.Singleton;

    private async Task<Status?> FindAsync(string subpath)
    {
        var names = (subpath ?? "").Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (names.Any(name => name == ".." || !IsListed(name)))
            return null;
        try
        {
            var found = await StatAsync($"{_root}/{string.Join('/', names)}");
            return await IsInsideAsync(found) ? found : null;
        }
        catch (EosException error) when (IsMissing(error))
        {
            // If access to the root is denied too, the credentials are wrong; do not report a missing file.
            if (error.Why != Errno.NoEntry)
                await StatAsync($"{_root}/");
            return null;
        }
    }

    /// <summary>Checks whether an entry is under the root. For a hard link, checks the link's own path.</summary>
    private async Task<bool> IsInsideAsync(Status found)
    {
        var real = found.RealPath;
        if (EntryRoles.OfPath(real.Split('/')) == EntryRole.HardLinkTarget)
        {
            if ((await _client.ListAsync(found.Path).FirstOrDefaultAsync())?.Kind != EntryKind.File)
                return false;
            real = (await StatAsync(found.Path[..(found.Path.LastIndexOf('/') + 1)])).RealPath;
        }
        return IsBelow(real, _root) || IsBelow(real, (await StatAsync($"{_root}/")).RealPath);
    }

    private Task<Status> StatAsync(string path) =>
        _client.AskAsync<Status>(head => new Stat(head, path) { IsOfStored = true }, CancellationToken.None);

    private static bool IsBelow(string path, string root) =>
        $"{path}/".StartsWith($"{root.TrimEnd('/')}/", StringComparison.Ordinal) && path.Split('/').All(IsListed);

    private static bool IsListed(string name) => EntryRoles.OfName(name).IsListed();

    private static bool IsMissing(EosException error) =>
        error.Why
            is Errno.NoEntry
                or Errno.NotADirectory
                or Errno.AccessDenied
                or Errno.NotPermitted
                or Errno.Invalid
                or Errno.NameTooLong
                or Errno.Loop;

    private sealed class Item(EosClient client, string path, Entry entry) : IFileInfo
    {
        public bool Exists => true;
        public bool IsDirectory => entry.Kind == EntryKind.Directory;
        public long Length => IsDirectory ? -1 : (long)entry.Size;
        public string Name => path[(path.LastIndexOf('/') + 1)..];
        public string? PhysicalPath => null;
        public DateTimeOffset LastModified => entry.Attributes.Times.Modified.ToDateTimeOffset();

        /// <summary>Opens the file. Fails if it changed, since its length and time may already be in headers.</summary>
        public Stream CreateReadStream() =>
            Blocking.Run(() => DownloadStream.OpenAsync(client, path, entry, CancellationToken.None));
    }

    /// <summary>A directory listing that is read lazily, one page at a time.</summary>
    private sealed class Contents(EosFileProvider provider, string subpath, string path) : IDirectoryContents
    {
        public bool Exists => true;

        public IEnumerator<IFileInfo> GetEnumerator()
        {
            var client = provider._client;
            for (var (after, more) = ("", true); more; )
            {
                var page = Blocking.Run(() =>
                    client.AskAsync<Listing>(
                        head => new List(head, path, after, Long: false) { FlushesMounts = true },
                        CancellationToken.None
                    )
                );
                foreach (var entry in page.Entries.Where(entry => IsListed(entry.Name)))
                {
                    var shown =
                        entry.Kind == EntryKind.Link
                            ? Blocking.Run(() => provider.FindAsync($"{subpath}/{entry.Name}"))?.Entry
                            : entry;
                    if (shown is not null)
                        yield return new Item(client, $"{path.TrimEnd('/')}/{entry.Name}", shown);
                }
                (after, more) = page is { More: true, Entries: [.., var last] } ? (last.Name, true) : ("", false);
            }
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
