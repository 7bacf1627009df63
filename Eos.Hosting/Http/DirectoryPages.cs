using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using System.Text.Json;
using Eos.Api;
using Eos.Kernel;
using Microsoft.AspNetCore.Http.Features;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Handles GET of a directory: lists its entries as text, JSON or HTML.</summary>
internal static class DirectoryPages
{
    private const int FlushThresholdBytes = 64 * 1024;

    private static readonly ListingFormat Text = new(
        "text/plain; charset=utf-8",
        _ => "",
        (entry, _) => Line(entry),
        ""
    );

    private static readonly ListingFormat Json = new(
        "application/json",
        _ => "[",
        (entry, isFirst) => (isFirst ? "\n" : ",\n") + JsonOf(entry),
        "\n]\n"
    );

    private static readonly ListingFormat Html = new(
        "text/html; charset=utf-8",
        path => HtmlHeaderOf(path) + "<tr><td><a href=\"../\">../</a>\n",
        (entry, _) => RowOf(entry, $"./{Uri.EscapeDataString(entry.Name)}"),
        "</table>\n"
    );

    public static string TypeOf(NamespaceCall call) => FormatOf(call).Type;

    /// <summary>Redirects and returns true if an HTML listing's URL lacks the final slash its links need.</summary>
    public static bool TryRedirect(NamespaceCall call)
    {
        var url = call.Http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];
        if (url.EndsWith('/') || TypeOf(call) != Html.Type)
            return false;

        // fsspec's HTTP library loses the escapes of the parent directories when it resolves a relative location.
        var target = NamespaceCall.IsWithin(url, NamespaceCall.BrowsePrefix) ? url : $".{url[url.LastIndexOf('/')..]}";
        call.Response.Redirect($"{target}/{call.Request.QueryString}");
        return true;
    }

    public static async Task ListAsync(NamespaceCall call)
    {
        var form = FormatOf(call);
        await using var entries = call.ListAsync(detailed: form != Text)
            .Where(entry => EntryRoles.OfName(entry.Name).IsListed())
            .GetAsyncEnumerator(call.Cancel);
        var more = await entries.MoveNextAsync(); // Errors arrive with the first page, before anything is sent.
        call.Response.ContentType = form.Type;
        if (form.Type == Html.Type)
            call.Response.Headers.ContentSecurityPolicy = "default-src 'none'; style-src 'unsafe-inline'";

        var body = call.Response.BodyWriter;
        var pending = Write(body, form.Begin(call.UrlOf(call.Name)));
        for (var isFirst = true; more; more = await entries.MoveNextAsync(), isFirst = false)
        {
            pending += Write(body, form.Row(entries.Current, isFirst));
            if (pending < FlushThresholdBytes)
                continue;
            await body.FlushAsync(call.Cancel);
            pending = 0;
        }

        Write(body, form.End);
        await body.FlushAsync(call.Cancel);
    }

    /// <summary>Chooses the format. rclone can parse only HTML, but does not request it.</summary>
    private static ListingFormat FormatOf(NamespaceCall call)
    {
        // Without a link to the parent, a recursive download stays below the directory where it began.
        if (call.IsBrowsing)
            return Html with
            {
                Begin = HtmlHeaderOf,
                Row = (entry, _) => RowOf(entry, BrowseLinkOf(call.Name, entry.Name)),
            };

        var accept = call.Request.Headers.Accept.ToString();
        if (accept.Contains("json", StringComparison.OrdinalIgnoreCase))
            return Json;
        var isRclone = call.Request.Headers.UserAgent.ToString().StartsWith("rclone/", StringComparison.Ordinal);
        return accept.Contains("text/html", StringComparison.OrdinalIgnoreCase) || isRclone ? Html : Text;
    }

    public static string Line(Entry entry) =>
        PlainText.Name(entry.Name) + (entry.Kind == EntryKind.Directory ? "/\n" : "\n");

    /// <summary>
    /// Returns an entry's link below <c>/browse</c>. fsspec appends a link to the directory's URL as it is, and matches
    /// patterns against the result, so the link is the plain name wherever possible.
    /// </summary>
    public static string BrowseLinkOf(string directory, string name)
    {
        var link = Escape(name);
        if (!link.StartsWith("http", StringComparison.Ordinal))
            return link;

        // fsspec takes such a link for another site's URL. It accepts a full path only in the spelling of its user.
        var hasOneSpelling = directory.Split('/').All(part => Escape(part) == part);
        return hasOneSpelling ? $"{NamespaceCall.BrowsePrefix}{directory}/{link}" : $"%68{link[1..]}";

        // Partitioned data sets have names such as year=2026.
        static string Escape(string text) =>
            Uri.EscapeDataString(text).Replace("%3D", "=").Replace("%2B", "+").Replace("%2C", ",").Replace("%40", "@");
    }

    private static string JsonOf(Entry entry) =>
        $"{{\"name\":\"{JsonEncodedText.Encode(entry.Name)}\",\"type\":\"{(entry.Kind == EntryKind.Directory ? "directory" : "file")}\",\"id\":{entry.Id},"
        + string.Create(
            CultureInfo.InvariantCulture,
            $"\"size\":{entry.Size},\"mode\":\"{Convert.ToString(entry.ShownMode, 8)}\",\"uid\":{entry.Attributes.Owner.Uid},\"gid\":{entry.Attributes.Owner.Gid},"
        )
        + $"\"mtime\":{entry.Attributes.Times.Modified},\"checksumtype\":\"{entry.Checksum.Type.Name()}\",\"checksum\":\"{entry.Checksum.Hex}\"}}";

    private static string HtmlHeaderOf(string path) =>
        $$"""
            <!doctype html>
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width">
            <title>{{WebUtility.HtmlEncode(path)}}</title>
            <style>
            :root { color-scheme: light dark; font-family: sans-serif }
            td, th { padding: .15em 2em .15em 0; text-align: left; white-space: pre-wrap }
            tr > :nth-child(2) { text-align: right }
            </style>
            <h1>{{WebUtility.HtmlEncode(path)}}</h1>
            <table>
            <tr><th>Name<th>Bytes<th>Modified

            """;

    private static string RowOf(Entry entry, string link)
    {
        var slash = entry.Kind == EntryKind.Directory ? "/" : "";
        return $"<tr><td><a href=\"{link}{slash}\">{WebUtility.HtmlEncode(entry.Name)}{slash}</a>"
            + $"<td>{entry.Size}<td>{FileHeaders.Date(entry.Attributes.Times.Modified)}\n";
    }

    private static int Write(PipeWriter body, string text) => (int)Encoding.UTF8.GetBytes(text, body);

    /// <summary>A listing format. <c>Row</c> formats an entry, given whether it is the first.</summary>
    private sealed record ListingFormat(
        string Type,
        Func<string, string> Begin,
        Func<Entry, bool, string> Row,
        string End
    );
}
