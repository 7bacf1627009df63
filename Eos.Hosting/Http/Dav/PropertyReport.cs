using System.Globalization;
using System.Xml.Linq;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Namespace;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Host.Http.DavXml;

namespace Eos.Host.Http;

/// <summary>Handles PROPFIND for an entry and, with depth 1, for a directory's entries.</summary>
/// <param name="requested">The requested properties, or null for all.</param>
/// <param name="onlyNames">Whether to omit the values.</param>
internal sealed class PropertyReport(NamespaceCall call, IReadOnlyList<XName>? requested, bool onlyNames)
{
    /// <summary>The max number of requested properties, since each is returned for every entry.</summary>
    public const int MaxRequestedProperties = 256;

    private IReadOnlyList<WriteLock> _deepLocks = [];

    private static XName LockDiscovery => Dav + "lockdiscovery";

    private static XName QuotaAvailableBytes => Dav + "quota-available-bytes";

    private static XName QuotaUsedBytes => Dav + "quota-used-bytes";

    /// <summary>Whether attributes must be read, which costs a request for each entry that has any.</summary>
    private bool NeedsAttributes =>
        requested is null
        || requested
            .Where(name => !(call.IsSync && SyncProperties.IsLive(name)))
            .Any(name =>
                name == LockDiscovery || name.Namespace != Dav || name.LocalName is "displayname" or "getcontenttype"
            );

    public static async Task FindAsync(NamespaceCall call, Entry entry)
    {
        var question = await ReadAsync(call, "propfind");
        var named = question?.Element(Dav + "prop")?.Elements().Select(one => one.Name).Distinct().ToList();
        var onlyNames = question?.Element(Dav + "propname") is not null;
        if (question is not null && named is null && !onlyNames && question.Element(Dav + "allprop") is null)
            throw new EosException(Errno.Invalid, "propfind needs prop, propname or allprop");
        if (named?.Count > MaxRequestedProperties)
            throw new EosException(Errno.Invalid, $"more than {MaxRequestedProperties} properties were requested");

        var depth = DavHeaders.Depth(call.Request) ?? DavHeaders.Infinity;
        if (call.Device is { } device && depth == 1 && IsForSync(named))
            await device.Listing.BeginAsync(entry, call.Top!, SyncProperties.BeginSync(named!));
        var lists = depth > 0 && entry.Kind == EntryKind.Directory;
        if (lists && depth > 1)
            await SendXmlAsync(
                call,
                StatusCodes.Status403Forbidden,
                "error",
                new[] { new XElement(Dav + "propfind-finite-depth") }.ToAsyncEnumerable()
            );
        else
            await SendXmlAsync(
                call,
                StatusCodes.Status207MultiStatus,
                "multistatus",
                new PropertyReport(call, named, onlyNames).ReportAsync(entry, lists)
            );
    }

    /// <summary>The desktop client's dialogs also list folders, but only a sync asks for ETags.</summary>
    private static bool IsForSync(IReadOnlyList<XName>? names) => names?.Contains(Dav + "getetag") == true;

    private async IAsyncEnumerable<XElement> ReportAsync(Entry top, bool lists)
    {
        if (requested?.Contains(LockDiscovery) != false)
            _deepLocks = await DavLocks.DeepLocksOfAsync(
                call,
                top.Kind == EntryKind.Directory ? call.Name : NamespaceCall.ParentOf(call.Name)
            );
        yield return await DescribeAsync(call.Name, call.Device?.Listing.Describe(top) ?? top);
        if (!lists)
            yield break;

        var entries = call.ListAsync(detailed: true)
            .Where(one => EntryRoles.OfName(one.Name).IsListed() && (!call.IsSync || SyncProperties.IsSynced(one)));
        if (call.Device is { } device)
            entries = device.Listing.ListAsync(top, entries, IsForSync(requested));
        await foreach (var listed in entries)
        {
            var path = NamespaceCall.Join(call.Name, listed.Name);
            var entry = listed.Kind == EntryKind.Link ? await call.FindAccessibleAsync(path) : listed;
            if (entry is not null)
                yield return await DescribeAsync(path, entry);
        }
    }

    private async Task<XElement> DescribeAsync(string path, Entry entry)
    {
        var attributes =
            NeedsAttributes && entry.Attributes.Extended ? await DavLocks.AttributesAsync(call, path) : NoOptions;
        var locks = DavLocks.ActiveLocksIn(attributes).UnionBy(_deepLocks, held => held.Id);
        var url = call.UrlOf(path);
        var live = LivePropertiesOf(url, entry, ContentTypes.Find(path, attributes), locks);
        var all = SyncProperties
            .Of(call, url, entry)
            .UnionBy(DeadProperties.FromAttributes(attributes), property => property.Name)
            .UnionBy(live, property => property.Name);
        var href = entry.Kind == EntryKind.Directory ? NamespaceCall.Join(url, "") : url;
        if (requested is null)
            return Response(
                href,
                all.Select(one => (StatusCodes.Status200OK, onlyNames ? new XElement(one.Name) : one))
            );

        var known = all.UnionBy(ExplicitOnlyProperties(entry), property => property.Name)
            .UnionBy(await QuotaPropertiesAsync(path, entry), property => property.Name)
            .ToDictionary(property => property.Name);
        return Response(
            href,
            requested.Select(name =>
                known.TryGetValue(name, out var property)
                    ? (StatusCodes.Status200OK, property)
                    : (StatusCodes.Status404NotFound, new XElement(name))
            )
        );
    }

    private IEnumerable<XElement> LivePropertiesOf(string path, Entry entry, string type, IEnumerable<WriteLock> locks)
    {
        var isDirectory = entry.Kind == EntryKind.Directory;
        var times = entry.Attributes.Times;
        yield return new(Dav + "resourcetype", isDirectory ? new XElement(Dav + "collection") : null);
        yield return new(Dav + "displayname", Printable(path[(path.LastIndexOf('/') + 1)..]));
        yield return new(
            Dav + "creationdate",
            times.Born.ToDateTimeOffset().ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture)
        );
        yield return new(Dav + "getlastmodified", FileHeaders.Date(times.Modified));
        yield return new(Dav + "getcontenttype", isDirectory ? "httpd/unix-directory" : type);
        yield return new(Dav + "supportedlock", Supported("exclusive"), Supported("shared"));
        yield return DavLocks.Discovery(call, locks);
        if (isDirectory)
            yield break;

        yield return new(Dav + "getcontentlength", entry.Size);
        yield return new(Dav + "getetag", FileHeaders.Tag(entry));

        static XElement Supported(string scope) => new(Dav + "lockentry", DavLocks.ScopeAndType(scope));
    }

    /// <summary>Returns the properties that <c>allprop</c> omits.</summary>
    private static IEnumerable<XElement> ExplicitOnlyProperties(Entry entry)
    {
        var isDirectory = entry.Kind == EntryKind.Directory;
        yield return new(SyncProperties.OwnCloud + "id", isDirectory ? entry.Id : new FileId(entry.Id).Inode);
        yield return new(SyncProperties.OwnCloud + "size", entry.Size);
    }

    /// <summary>
    /// Returns the properties of RFC 4331. Clients add both to get the capacity, so the requested directory reports the
    /// usage of its quota, and the top folder that of the home. Listed directories report their own size.
    /// </summary>
    private async Task<XElement[]> QuotaPropertiesAsync(string path, Entry entry)
    {
        if (entry.Kind != EntryKind.Directory)
            return [];

        var isTop = path == call.Name;
        if (call.IsSync && !isTop && call.TopEntries is null)
            return []; // Sync clients ask in every listing, which would cost a request for each subdirectory.

        var needsQuota =
            requested?.Any(name => name == QuotaAvailableBytes || (isTop && name == QuotaUsedBytes)) == true;
        var quota = needsQuota ? await FindQuotaAsync(isTop ? call.Home ?? path : path) : null;
        var used = isTop && quota?.Bytes is { Max: > 0 } bytes ? bytes.Max - bytes.Left : entry.Size;
        return (quota?.Writable ?? quota?.Bytes?.Left) is { } free
            ? [new(QuotaUsedBytes, used), new(QuotaAvailableBytes, free)]
            : [new(QuotaUsedBytes, used)];
    }

    /// <summary>Returns null if the directory is closed to the caller, is gone, or can't take files.</summary>
    private async Task<MountProtocol.Room?> FindQuotaAsync(string path)
    {
        try
        {
            return await call.Client.AskAsync<MountProtocol.Room>(
                head => new MountProtocol.AskRoom(head, path),
                call.Cancel
            );
        }
        catch (EosException refusal) when (HttpFailure.StatusOf(refusal.Why) != StatusCodes.Status503ServiceUnavailable)
        {
            return null;
        }
    }
}
