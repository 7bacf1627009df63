using System.Collections.Immutable;
using System.Security.Cryptography.X509Certificates;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Api.FeedProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Reads the tree at the other site over HTTP, authenticated by a token.</summary>
internal sealed class MirrorSource : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private readonly EosClient _client;
    private readonly string _path;
    private volatile string _connectionError = "";
    private volatile PeerSite? _site;
    private volatile TreeEntry? _top;

    public MirrorSource(MirrorSettings settings, string token)
    {
        var authority = settings.Authority.Length > 0 ? X509Certificate2.CreateFromPem(settings.Authority) : null;
        var link = HttpLink.ForLogin([.. settings.Endpoints.Select(endpoint => new Uri(endpoint))], authority, notice =>
            _connectionError = RetryNotice.ProblemOf(notice)
        );
        _client = new EosClient(link, Claim.Nobody with { App = "mirror", Token = token }, Timeout);
        _path = settings.Path;
    }

    /// <summary>The reason why no source node responded, or empty if one did.</summary>
    public string ConnectionError => _connectionError;

    /// <summary>The site as of the latest description. Null before that, or if its release does not send it.</summary>
    public PeerSite? Site => _site;

    /// <summary>The tree's top as of the latest <see cref="ReadSiteAsync"/>, or null if that is unknown.</summary>
    public TreeEntry? Top => _top;

    public bool HasHistory => _site is { HasHistory: true };

    public async Task<Changes> ReadChangesAsync(string since, CancellationToken cancel)
    {
        var changes = await _client.AskAsync<Changes>(
            head => new ReadChanges(head, _path, since) { WantsRows = true },
            cancel
        );
        _connectionError = "";
        return changes;
    }

    public Task<Described> DescribeAsync(ImmutableArray<TreeName> names, bool isListing, CancellationToken cancel) =>
        AskAsync(head => new(head, _path, names) { IsListing = isListing }, cancel);

    /// <summary>Updates <see cref="Site"/> and <see cref="Top"/>. Fails unless the path is a tree's top.</summary>
    public async Task ReadSiteAsync(DirectoryId top, CancellationToken cancel) =>
        _top = (await DescribeAsync([new(top, "")], isListing: false, cancel)).Entries[0].Entry;

    /// <summary>Returns which changes of this site the source applied as its mirror, or null if unknown.</summary>
    public async Task<AppliedChanges?> ReadAppliedAsync(DirectoryId top, CancellationToken cancel) =>
        AppliedChanges.Parse(
            (await AskAsync(head => new(head, _path, [new(top, "")]) { WantsApplied = true }, cancel)).Applied
        );

    /// <summary>Opens a source file. Fails with ESTALE if the name now refers to another file.</summary>
    public async Task<Stream> OpenAsync(DirectoryId directory, TreeEntry file, CancellationToken cancel)
    {
        var attributes = new EntryAttributes(0, default, Times.At(file.Properties.Modified), false);
        var expected = new Entry(file.Name, EntryKind.File, file.Id, attributes, file.Size, 0, Checksum.None);
        var version = await OpenedVersion.OpenAsync(_client, $"cid:{directory.Value}/{file.Name}", expected, cancel);
        return version.CreateStream();
    }

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    private async Task<Described> AskAsync(Func<Head, Describe> request, CancellationToken cancel)
    {
        var known = _site?.Digest ?? "none";
        var described = await SiteParts.ReadAsync(part =>
            _client.AskAsync<Described>(head => request(head) with { KnownSite = known, SitePart = part }, cancel)
        );
        if (described.Site.Length > 0)
            _site = PeerSite.Parse(described.Site);
        return described;
    }
}
