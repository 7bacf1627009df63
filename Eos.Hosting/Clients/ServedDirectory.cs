using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Hosting;

/// <summary>
/// Finds the files that an application serves from a directory. It hides snapshots, the recycle bin, versions,
/// unfinished uploads, dot files, inaccessible files and symbolic links that leave the directory.
/// </summary>
/// <param name="root">The absolute path of the directory.</param>
internal sealed class ServedDirectory(EosClient client, string root)
{
    private readonly string _root = root.StartsWith('/')
        ? root.TrimEnd('/')
        : throw new ArgumentException($"'{root}' must be an absolute path, such as /eos/dev/site", nameof(root));

    public EosClient Client => client;

    /// <summary>
    /// Opens the version of a file that was found, with its contents if they are small. Returns null if the file is
    /// not readable. Fails with ESTALE if it has changed since, because the new one may be outside the directory.
    /// </summary>
    public async Task<OpenedVersion?> OpenAsync(Status found, CancellationToken cancel)
    {
        try
        {
            var version = await OpenedVersion.OpenAsync(client, found.Path, found.Entry, cancel);
            return await version.WithSmallContentsAsync(cancel);
        }
        catch (EosException error) when (IsMissing(error) && !error.RejectsCredentials)
        {
            return null;
        }
    }

    /// <summary>Returns null if the entry is missing or hidden.</summary>
    public async Task<Status?> FindAsync(string subpath, CancellationToken cancel)
    {
        var names = (subpath ?? "").Split('/', StringSplitOptions.RemoveEmptyEntries);
        if (names.Any(name => name == ".." || !IsListed(name)))
            return null;
        try
        {
            var found = await StatAsync($"{_root}/{string.Join('/', names)}", cancel);
            if (names is [.., var last] && IsDotFile(last, found.Entry))
                return null;
            return await IsInsideAsync(found, cancel) ? found : null;
        }
        catch (EosException error) when (IsMissing(error))
        {
            // If access to the root is denied too, the credentials are wrong; do not report a missing file.
            if (error.Why != Errno.NoEntry)
                await StatAsync($"{_root}/", cancel);
            return null;
        }
    }

    /// <summary>Checks whether an entry is under the root. For a hard link, checks the link's own path.</summary>
    private async Task<bool> IsInsideAsync(Status found, CancellationToken cancel)
    {
        var real = found.RealPath;
        if (EntryRoles.OfPath(real.Split('/')) == EntryRole.HardLinkTarget)
        {
            if (
                (await client.ListAsync(found.Path, cancel: cancel).FirstOrDefaultAsync(cancel))?.Kind != EntryKind.File
            )
                return false;
            real = (await StatAsync(found.Path[..(found.Path.LastIndexOf('/') + 1)], cancel)).RealPath;
        }
        return IsServed(found.Entry, real, _root)
            || IsServed(found.Entry, real, (await StatAsync($"{_root}/", cancel)).RealPath);
    }

    private Task<Status> StatAsync(string path, CancellationToken cancel) =>
        client.AskAsync<Status>(head => new Stat(head, path) { IsOfStored = true }, cancel);

    /// <summary>Deleted files are served only if the application has chosen a root among them.</summary>
    private static bool IsServed(Entry entry, string path, string root)
    {
        if (!IsBelow(path, root) || (IsInProc(path) && !IsInProc(root)))
            return false;

        // An ordinary directory can be named .snap too.
        var isInSnapshot = TreeSnapshotIds.IsVirtual(entry.Id) || TreeSnapshotIds.IsVirtual(entry.Origin.Value);
        return !isInSnapshot
            || !path[root.TrimEnd('/').Length..].Split('/').Contains(TreeSnapshotSettings.DirectoryName);
    }

    private static bool IsInProc(string path) => path.Split('/') is ["", "eos", _, "proc", ..];

    private static bool IsBelow(string path, string root) =>
        $"{path}/".StartsWith($"{root.TrimEnd('/')}/", StringComparison.Ordinal) && path.Split('/').All(IsListed);

    public static bool IsListed(string name) => EntryRoles.OfName(name).IsListed();

    /// <summary>Checks for a file such as <c>.env</c>. Directories such as <c>.well-known</c> are served.</summary>
    public static bool IsDotFile(string name, Entry entry) => name.StartsWith('.') && entry.Kind != EntryKind.Directory;

    private static bool IsMissing(EosException error) =>
        error.Why
            is Errno.NoEntry
                or Errno.NotADirectory
                or Errno.AccessDenied
                or Errno.NotPermitted
                or Errno.Invalid
                or Errno.NameTooLong
                or Errno.Loop;
}
