using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>An entry of CERN's EOS. The attributes are complete only if the entry itself was asked for.</summary>
/// <param name="Files">The number of files in a directory.</param>
internal sealed record SourceEntry(SyncEntry Entry, bool IsHardLink, long Files, List<SourceEntry> Children)
{
    /// <summary>Parses the output of <c>fileinfo --json</c>.</summary>
    public static SourceEntry Parse(JsonNode json, bool isChild = false)
    {
        if (json["uid"] is null)
            throw new EosException(
                Errno.InputOutput,
                $"{json["errormsg"] ?? json["errmsg"] ?? "no such entry"}".Trim()
            );

        var attributes = NoOptions.SetItems(
            (json["xattr"] as JsonObject ?? []).Select(one => KeyValuePair.Create(one.Key, $"{one.Value}"))
        );
        var isHardLink = attributes.ContainsKey("sys.eos.mdino");
        var kind =
            json["treesize"] is not null ? LocalKind.Directory
            : json["target"] is not null && !isHardLink ? LocalKind.Link
            : LocalKind.File;
        var entry = new SyncEntry(
            $"{json["name"]}",
            kind,
            kind == LocalKind.File ? (ulong)Number("size") : 0,
            new Instant((Number("mtime") * 1_000_000_000) + Number("mtime_ns")),
            (uint)Number("mode") & Modes.PermissionsAndSticky,
            new((uint)Number("uid"), (uint)Number("gid"))
        )
        {
            Target = kind == LocalKind.Link ? $"{json["target"]}" : "",
            Attributes = attributes,
        };
        var children = json["children"] as JsonArray;
        if (children is null && Number("nfiles") + Number("ndirectories") > 0 && !isChild)
            throw new EosException(Errno.AccessDenied, "the directory cannot be listed");
        return new(
            entry,
            isHardLink,
            Number("nfiles"),
            [.. (children ?? []).OfType<JsonNode>().Select(child => Parse(child, isChild: true))]
        );

        long Number(string key) => (long?)json[key] ?? 0;
    }
}

/// <summary>A limit of a quota node.</summary>
/// <param name="Id">A uid or gid, or <c>project</c>.</param>
internal sealed partial record SourceQuota(
    bool IsUser,
    string Id,
    string Path,
    ulong Bytes,
    ulong LogicalBytes,
    ulong Files
)
{
    [GeneratedRegex(
        @"quota=node ([ug])id=(\d+|project) space=(.+?) usedbytes=.* maxbytes=(\d{1,19}) maxlogicalbytes=(\d{1,19}) maxfiles=(\d{1,19}) "
    )]
    private static partial Regex Row { get; }

    /// <summary>Parses the output of <c>quota ls -m -n</c>, without its sums and its rows that have no limit.</summary>
    public static IEnumerable<SourceQuota> Parse(string text) =>
        from row in Row.Matches(text)
        let cells = row.Groups.Values.Select(cell => cell.Value).ToArray()
        let limits = Array.ConvertAll(cells[4..], cell =>
            ulong.Parse(cell, System.Globalization.CultureInfo.InvariantCulture)
        )
        where limits.Any(limit => limit > 0)
        select new SourceQuota(cells[1] == "u", cells[2], cells[3].TrimEnd('/'), limits[0], limits[1], limits[2]);
}

/// <summary>Runs commands of CERN's EOS 5, which a client opens and reads as files of <c>/proc/user</c>.</summary>
internal sealed class EosSource(XRootDDirectory.Server server, CancellationToken cancel) : IDisposable
{
    private const string JsonTag = "mgm.proc.json=";

    /// <summary>A server limits the commands that one client has open.</summary>
    private readonly SemaphoreSlim _commands = new(8);

    public XRootDDirectory.Server Server => server;

    /// <summary>Checks for root, because only root is sure to see every entry and every ACL.</summary>
    public async Task<bool> IsRootAsync() =>
        (await RunAsync("/", "mgm.cmd=whoami")).Contains("Identity: uid=0 ", StringComparison.Ordinal);

    public async Task<SourceEntry> DescribeAsync(string path)
    {
        var encoded = XRootDDirectory.Server.Encode(path);
        var text = await RunAsync(path, $"mgm.cmd=fileinfo&mgm.format=json&eos.encodepath=1&mgm.path={encoded}");
        try
        {
            return
                text.StartsWith(JsonTag, StringComparison.Ordinal) && JsonNode.Parse(text[JsonTag.Length..]) is { } json
                ? SourceEntry.Parse(json)
                : throw new JsonException();
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException or FormatException)
        {
            throw new EosException(Errno.BadMessage, $"{server.UrlOf(path)}: the server's response is not valid");
        }
        catch (EosException refusal)
        {
            throw new EosException(refusal.Why, $"{server.UrlOf(path)}: {refusal.Message}");
        }
    }

    /// <summary>Returns an entry's attributes with those of the directory that its link attribute names.</summary>
    public async Task<ImmutableSortedDictionary<string, string>> ResolveAsync(
        ImmutableSortedDictionary<string, string> own
    ) =>
        own.TryGetValue(AttributeKeys.Link, out var link)
            ? (await DescribeAsync(link)).Entry.Attributes.SetItems(own).Remove(AttributeKeys.Link)
            : own;

    public async Task<List<SourceQuota>> ListQuotasAsync()
    {
        var text = await RunAsync("/", "mgm.cmd=quota&mgm.subcmd=ls&mgm.quota.format=m&mgm.quota.printid=n");
        return text.TrimEnd().EndsWith("&mgm.proc.retc=0", StringComparison.Ordinal)
            ? [.. SourceQuota.Parse(text)]
            : throw new EosException(
                Errno.InputOutput,
                text.Split("&mgm.proc.stderr=")[^1].Split("&mgm.proc.retc=")[0]
            );
    }

    public void Dispose() => _commands.Dispose();

    private static string Read(string url)
    {
        var library = XRootDLibrary.Instance;
        var file = library.OpenToRead(url);
        try
        {
            using var all = new MemoryStream();
            var buffer = new byte[64 << 10];
            while (library.Read(file, all.Length, buffer) is > 0 and var count)
                all.Write(buffer, 0, count);
            return Encoding.UTF8.GetString(all.ToArray()).Replace("#and#", "&", StringComparison.Ordinal).TrimEnd('\0');
        }
        finally
        {
            library.Close(file);
        }
    }

    /// <param name="subject">The path that an error names.</param>
    private async Task<string> RunAsync(string subject, string command)
    {
        var url = $"{server.UrlOf("/proc/user/")}?{command}{(server.Query.Length > 1 ? $"&{server.Query[1..]}" : "")}";
        await _commands.WaitAsync(cancel);
        try
        {
            return await Task.Run(() => Read(url), cancel).WaitAsync(cancel);
        }
        catch (EosException failure)
        {
            throw new EosException(failure.Why, $"{server.UrlOf(subject)}: a command of EOS failed: {failure.Message}");
        }
        finally
        {
            _commands.Release();
        }
    }
}
