using Eos.Api;
using Eos.Client;
using Eos.Host.Callers;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Lists, finds and restores the S3 versions of a file, with the caller's permissions on its path.</summary>
internal static class ConsoleObjectVersions
{
    private const int PageSize = 100;

    /// <summary>Responds with a page of versions, newest first, or with none if the file has no earlier one.</summary>
    public static async Task ListAsync(ConsoleCall call)
    {
        List<KeyRow> rows = [];
        if (await HasHistoryAsync(call))
        {
            var at = await AddressOfAsync(call);
            var range = new KeyRange(at.Key, call["after"], PageSize + 1, WithVersions: true);
            rows = (await call.Client.ListKeysAsync(at, "/", range, call.Cancel)).FindAll(row => row.Key == at.Key);
        }

        var records = rows.Take(PageSize)
            .Select(row => new
            {
                Version = row.File!.VersionId(),
                row.File!.Content.Size,
                Modified = row.File.Times.Modified.Seconds,
                Latest = row.IsLatest,
                Deleted = row.File.IsDeleteMarker(),
            });
        var next = rows.Count > PageSize ? KeyRange.MarkerOf(rows[PageSize - 1].File!, rows[PageSize].File) : null;
        await call.SendRecordsAsync(records, next);
    }

    /// <exception cref="EosException">ENOENT: the version does not exist, or is a delete marker.</exception>
    public static async Task<FileSnapshot> FindAsync(ConsoleCall call)
    {
        var found = await call.Client.FindKeyAsync(await AddressOfAsync(call), call["version"], call.Cancel);
        return found.File is { } file && !file.IsDeleteMarker()
            ? new(call.Client, found.Path, file)
            : throw new EosException(Errno.NoEntry, $"{call["path"]} has no S3 version '{call["version"]}' with data");
    }

    /// <summary>Stores a copy of a version as the newest one, with its headers, metadata and tags.</summary>
    public static async Task RestoreAsync(ConsoleCall call)
    {
        var source = await FindAsync(call);
        var isPrivate = PrivateEntries.IsPrivate(source.File.Mode, source.File.Attributes);
        if (isPrivate && await IsSharedAsync(call))
            throw new EosException(
                Errno.NotPermitted,
                $"{call["path"]}: this version is private, but the file is shared; download the version instead"
            );

        var bucket = await FindBucketAsync(call, source.Path);
        var rules = BucketRules.Of(bucket, SystemClock.Instance.Now);
        var attributes = NoOptions
            .AddRange(source.File.Attributes.Where(one => IsMetadata(one.Key)))
            .AddRange(ObjectAttributes.OfContents(source.File));
        if (rules.IsEnabled)
            attributes = attributes.Add(ObjectAttributes.Versioned, ObjectAttributes.OwnId);
        if (rules.Retention.Length > 0)
            attributes = attributes.Add(ObjectAttributes.Retention, rules.Retention);

        // While versioning is suspended, the current contents may get no version.
        if (!rules.IsEnabled)
            await call.Client.AdministerAsync("recycle", "keep", [call["path"]], [new("restore", "")], call.Cancel);

        // The copy is private if the version or the current file is.
        var query = NoOptions.Add(CopyOptions.Source, isPrivate ? source.Path : call["path"]);
        var upload = new KeyUpload(call.Client, await AddressOfAsync(call), ObjectAttributes.VersioningOf(bucket));
        await upload.JoinAsync([source], attributes, new PutOptions { Query = query }, call.Cancel);
        await call.SendMessageAsync($"success: restored version {call["version"]} of '{call["path"]}'");
    }

    private static bool IsMetadata(string key) =>
        key is ObjectAttributes.Tags or ObjectAttributes.Encryption
        || key.StartsWith(ObjectAttributes.Header, StringComparison.Ordinal);

    /// <summary>Checks for shares of the file itself, which ignore its mode. Only root sees all of them.</summary>
    private static async Task<bool> IsSharedAsync(ConsoleCall call)
    {
        var root = CallerResolver.RootClient(call.Dependencies.Node(), ConsoleLogins.App);
        var shares = await root.AdministerAsync("share", "ls", [call["path"]], [new("all", "")], call.Cancel);
        return !shares.Records.IsEmpty;
    }

    /// <summary>Reads the settings as root, because the recipient of a share may not see the bucket itself.</summary>
    private static async Task<DirectoryRecord> FindBucketAsync(ConsoleCall call, string path)
    {
        var root = CallerResolver.RootClient(call.Dependencies.Node(), ConsoleLogins.App);
        for (var above = NamespaceCall.ParentOf(path); above != "/"; above = NamespaceCall.ParentOf(above))
        {
            var info = await root.InfoAsync(above, call.Cancel);
            if (info is DirectoryInformation { Directory: var directory } && BucketRules.HasVersioning(directory))
                return directory;
        }

        throw new EosException(
            Errno.NotSupported,
            $"{call["path"]} is no longer in a bucket with versioning; download the version instead"
        );
    }

    private static string NameOf(ConsoleCall call) => call["path"].Split('/')[^1];

    private static async Task<bool> HasHistoryAsync(ConsoleCall call)
    {
        var prefix = ObjectNames.VersionsOf(NameOf(call));
        var parent = NamespaceCall.ParentOf(call["path"]);
        var page = await call.Client.AskAsync<Listing>(head => new List(head, parent, prefix, false), call.Cancel);
        return page.Entries is [var first, ..] && first.Name.StartsWith(prefix, StringComparison.Ordinal);
    }

    /// <summary>Versions are stored beside their file, so its directory can stand for the bucket.</summary>
    private static async Task<KeyAddress> AddressOfAsync(ConsoleCall call)
    {
        var parent = NamespaceCall.ParentOf(call["path"]);
        return await call.Client.InfoAsync(NamespaceCall.Join(parent, ""), call.Cancel) is DirectoryInformation found
            ? new(parent, found.Directory.Id, NameOf(call))
            : throw new EosException(Errno.NotADirectory, $"{parent} is not a directory");
    }
}
