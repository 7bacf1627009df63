using System.Globalization;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Host.XRootD;

internal sealed partial class NameRequests
{
    private async Task<Reply> QueryAsync(Request request, CancellationToken cancel) =>
        (QueryType)request.UInt16(4) switch
        {
            QueryType.Configuration => ServerResponses.Configuration(
                request.Text,
                "manager",
                session.Network.HasCopies
            ),
            QueryType.Statistics => ServerResponses.Statistics(session.ServerAddress),
            QueryType.Checksum => await ChecksumAsync(
                RootPath.Parse($"{request.Text}?{session.Opened.FindKeys(request) ?? session.ChecksumKeys}"),
                cancel
            ),
            QueryType.Space => await SpaceTextAsync(RootPath.Parse(request.Text), cancel),
            QueryType.Attributes => await AttributeTextAsync(RootPath.Parse(request.Text), cancel),
            QueryType.Prepare => await new PrepareRequests(ClientFor).QueryAsync(request.Text, cancel),
            QueryType.OpaqueFile => await HandleEosQueryAsync(RootPath.Parse(request.Text), cancel),
            QueryType.Opaque => await HandleEosQueryAsync(new RootPath("/", RootPath.ParseQuery(request.Text)), cancel),
            var other => Reply.Error(RootError.Unsupported, $"query {(int)other} is not supported"),
        };

    /// <summary>
    /// Returns the checksum type, in the client's spelling, and the value. Clients compare both with their own.
    /// </summary>
    private async Task<Reply> ChecksumAsync(RootPath path, CancellationToken cancel)
    {
        var caller = ClientFor(path);
        var entry = await caller.StatAsync(path.Path, cancel);
        if (entry.Kind == GatewayProtocol.EntryKind.Directory)
            return Reply.Error(RootError.IsDirectory, $"{path.Path} is a directory");
        var stored = entry.Checksum;
        var hasStored = stored.Hex.Length > 0;
        var asked = path.Value("cks.type");
        if (asked.Length == 0)
            asked = RootChecksumNames.NameOf(hasStored ? stored.Type : ChecksumType.Adler32);
        if (RootChecksumNames.Parse(asked) is not { } type)
            return Reply.Error(RootError.Server, $"checksum type {asked} is not supported");
        var sum =
            hasStored && type == stored.Type ? stored : await caller.ComputeChecksumAsync(path.Path, type, cancel);
        return Reply.Text($"{asked} {sum.Hex}");
    }

    private async Task<Reply> SpaceTextAsync(RootPath path, CancellationToken cancel) =>
        Reply.Text((await SpaceUsage.ReadAsync(ClientFor(path), path, cancel)).FormatSpaceQuery());

    private async Task<Reply> AttributeTextAsync(RootPath path, CancellationToken cancel)
    {
        var entry = await ClientFor(path).StatAsync(path.Path, cancel);
        var times = entry.Attributes.Times;
        var kind = entry.Kind == GatewayProtocol.EntryKind.Directory ? 'd' : 'f';
        return Reply.Text(
            string.Create(
                CultureInfo.InvariantCulture,
                $"oss.cgroup=default&oss.type={kind}&oss.used={entry.Size}&oss.mt={times.Modified.Seconds}"
                    + $"&oss.ct={times.Changed.Seconds}&oss.at={times.Modified.Seconds}&oss.u=*&oss.g=*&oss.fs=w&ofs.ap=a"
            )
        );
    }
}
