using System.Collections;
using Eos.Client;
using Eos.Kernel;
using Microsoft.Extensions.FileProviders;
using Microsoft.Extensions.Primitives;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Hosting;

/// <summary>
/// Provides the files under a directory to code that needs an <see cref="IFileProvider"/>. It hides snapshots, the
/// recycle bin, versions, unfinished uploads, inaccessible files and symbolic links that leave the directory.
/// Its methods block until a node responds, and throw <see cref="EosException"/> if none does or access to the
/// directory is denied. To serve files, prefer <see cref="EosEndpointExtensions.MapEosFiles"/>, which blocks no thread.
/// </summary>
public sealed class EosFileProvider : IFileProvider
{
    private readonly ServedDirectory _directory;

    /// <summary>Initializes a provider.</summary>
    /// <param name="client">The client whose permissions apply.</param>
    /// <param name="root">The absolute path of the directory.</param>
    public EosFileProvider(EosClient client, string root)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(root);
        _directory = new ServedDirectory(client, root);
    }

    /// <inheritdoc/>
    public IFileInfo GetFileInfo(string subpath) => Blocking.Run(() => Conflicts.RetryAsync(() => OpenAsync(subpath)));

    /// <inheritdoc/>
    public IDirectoryContents GetDirectoryContents(string subpath) =>
        Find(subpath) is { Entry.Kind: EntryKind.Directory } directory
            ? new Contents(this, subpath, directory.Path)
            : NotFoundDirectoryContents.Singleton;

    /// <summary>Returns a token that never reports a change.</summary>
    /// <param name="filter">Not used.</param>
    public IChangeToken Watch(string filter) => NullChangeToken.Singleton;

    private Status? Find(string subpath) => Blocking.Run(() => _directory.FindAsync(subpath, CancellationToken.None));

    /// <summary>Opens the file now, because callers send its length and time before they create its stream.</summary>
    private async Task<IFileInfo> OpenAsync(string subpath)
    {
        if (await _directory.FindAsync(subpath, CancellationToken.None) is not { Entry.Kind: EntryKind.File } file)
            return new NotFoundFileInfo(subpath);

        // An open could recall the file from tape, although the caller may want only its length.
        var unopened = new Item(_directory.Client, file.Path, file.Entry, null);
        if (file.Entry is { IsOnTape: true, Replicas: 0 })
            return unopened;
        try
        {
            return await _directory.OpenAsync(file, CancellationToken.None) is { } version
                ? new Item(_directory.Client, file.Path, file.Entry, version)
                : new NotFoundFileInfo(subpath);
        }
        catch (EosException error) when (error.Why is not (Errno.Stale or Errno.NoNetwork))
        {
            return unopened; // The file exists although its contents are unavailable. Reading it reports why.
        }
    }

    /// <param name="opened">The version that the entry describes, or null if it has not been opened.</param>
    private sealed class Item(EosClient client, string path, Entry entry, OpenedVersion? opened) : IFileInfo
    {
        public bool Exists => true;
        public bool IsDirectory => entry.Kind == EntryKind.Directory;
        public long Length => IsDirectory ? -1 : (long)entry.Size;
        public string Name => path[(path.LastIndexOf('/') + 1)..];
        public string? PhysicalPath => null;
        public DateTimeOffset LastModified => entry.Attributes.Times.Modified.ToDateTimeOffset();

        /// <summary>Reads the described version, never a later one.</summary>
        public Stream CreateReadStream() =>
            opened?.CreateStream()
            ?? Blocking.Run(() => OpenedVersion.OpenListedAsync(client, path, entry, CancellationToken.None));
    }

    /// <summary>A directory listing that is read lazily, one page at a time.</summary>
    private sealed class Contents(EosFileProvider provider, string subpath, string path) : IDirectoryContents
    {
        public bool Exists => true;

        public IEnumerator<IFileInfo> GetEnumerator()
        {
            var client = provider._directory.Client;
            for (var (after, more) = ("", true); more; )
            {
                var page = Blocking.Run(() =>
                    client.AskAsync<Listing>(
                        head => new List(head, path, after, Long: false) { FlushesMounts = true },
                        CancellationToken.None
                    )
                );
                foreach (var entry in page.Entries.Where(entry => ServedDirectory.IsListed(entry.Name)))
                {
                    var shown = entry.Kind == EntryKind.Link ? provider.Find($"{subpath}/{entry.Name}")?.Entry : entry;
                    if (shown is not null && !ServedDirectory.IsDotFile(entry.Name, shown))
                        yield return new Item(client, $"{path.TrimEnd('/')}/{entry.Name}", shown, null);
                }
                (after, more) = page is { More: true, Entries: [.., var last] } ? (last.Name, true) : ("", false);
            }
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
