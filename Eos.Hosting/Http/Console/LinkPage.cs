using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Writes the pages that a share's link opens. They have no scripts and load nothing.</summary>
internal static class LinkPage
{
    public const string AfterParameter = "after";

    private const string Style = """
        :root { color-scheme: light dark; font: 15px/1.45 system-ui, sans-serif }
        body { max-width: 52rem; margin: 0 auto; padding: 1.5rem 1rem }
        header { display: flex; flex-wrap: wrap; align-items: center; justify-content: space-between; gap: .7rem 1rem }
        h1 { margin: 0; font-size: 1.3rem }
        p { margin: .2rem 0 }
        bdi { white-space: pre-wrap; overflow-wrap: anywhere }
        a { color: light-dark(#1f66c1, #6aaaff); text-decoration: none }
        a:hover { text-decoration: underline }
        .quiet, th { color: light-dark(#5c6672, #97a2b0); font-weight: 400 }
        .button { padding: .45rem .9rem; border-radius: 6px; background: #1f66c1; color: #fff }
        table { width: 100%; margin: 1rem 0; border-collapse: collapse }
        th, td { padding: .45rem 0; text-align: left }
        td { border-top: 1px solid #8884 }
        tr > :not(:first-child) { padding-left: 1.2rem; text-align: right; white-space: nowrap }
        @media (max-width: 30rem) { tr > :nth-child(3) { display: none } }
        """;

    private static readonly string[] Units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];

    public static string ContentSecurityPolicy { get; } =
        $"default-src 'none'; style-src 'sha256-{DigestOf(Style)}'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    public static bool IsAccepted(HttpRequest request) =>
        request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase);

    public static Task WriteFileAsync(HttpContext http, OpenedLink link, Entry file) =>
        WriteAsync(
            http,
            link.Name,
            HeaderOf(link, Text(link.Name), UrlOf(link, [link.Name]), $"Download ({SizeOf(file.Size)})")
        );

    /// <param name="names">The path of the directory below the shared one.</param>
    /// <param name="next">The name after which the next page starts, or null on the last page.</param>
    public static Task WriteDirectoryAsync(
        HttpContext http,
        OpenedLink link,
        string[] names,
        IEnumerable<Entry> entries,
        string? next
    )
    {
        var url = UrlOf(link, names);
        var steps = names
            .Prepend(link.Name)
            .Select(
                (name, depth) => depth == names.Length ? Text(name) : Anchor(UrlOf(link, names[..depth]), Text(name))
            );
        var rows = string.Concat(entries.Select(entry => RowOf(url, entry)));
        var body = new StringBuilder(
            HeaderOf(link, string.Join(" / ", steps), $"{url}?{LinkEndpoint.ZipParameter}", "Download all as ZIP")
        );
        body.Append(
            rows.Length > 0
                ? $"<table>\n<tr><th>Name<th>Size<th>Modified\n{rows}</table>\n"
                : "<p class=\"quiet\"><br>This directory is empty.</p>\n"
        );
        if (next is not null)
            body.Append(Anchor($"{url}?{AfterParameter}={Uri.EscapeDataString(next)}", "Next page"));
        return WriteAsync(http, names.LastOrDefault(link.Name), body.ToString());
    }

    public static Task WriteErrorAsync(HttpContext http, int status, string text)
    {
        http.Response.Clear();
        http.Response.StatusCode = status;
        return WriteAsync(
            http,
            "Not available",
            $"<h1>Not available</h1>\n<p>{Text($"{char.ToUpperInvariant(text[0])}{text[1..]}.")}</p>\n"
        );
    }

    private static Task WriteAsync(HttpContext http, string title, string body)
    {
        http.Response.ContentType = "text/html; charset=utf-8";
        return http.Response.WriteAsync(
            $"""
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>{WebUtility.HtmlEncode(title)}</title>
            <style>{Style}</style>
            {body}
            """,
            http.RequestAborted
        );
    }

    private static string HeaderOf(OpenedLink link, string heading, string download, string label) =>
        $"""
            <header>
            <div><h1>{heading}</h1><p class="quiet">Shared by {Text(link.Owner)} until {DateOf(link.Expires)}</p></div>
            <a class="button" href="{download}">{label}</a>
            </header>

            """;

    private static string RowOf(string directory, Entry entry)
    {
        var isDirectory = entry.Kind == EntryKind.Directory;
        var name = Anchor(
            $"{directory}/{Uri.EscapeDataString(entry.Name)}",
            Text(entry.Name) + (isDirectory ? "/" : "")
        );
        var modified = DateOf(entry.Attributes.Times.Modified.ToDateTimeOffset());
        return $"<tr><td>{name}<td>{(isDirectory ? "" : SizeOf(entry.Size))}<td class=\"quiet\">{modified}\n";
    }

    private static string UrlOf(OpenedLink link, string[] names) =>
        string.Join('/', names.Prepend(link.Code).Select(Uri.EscapeDataString).Prepend(LinkEndpoint.Path));

    private static string Anchor(string url, string markup) => $"<a href=\"{url}\">{markup}</a>";

    private static string Text(string text) => $"<bdi>{WebUtility.HtmlEncode(text)}</bdi>";

    private static string DigestOf(string text) =>
        Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private static string DateOf(DateTimeOffset time) => time.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    private static string SizeOf(ulong bytes)
    {
        var power = bytes == 0 ? 0 : (int)(Math.Log10(bytes) / 3);
        return string.Create(CultureInfo.InvariantCulture, $"{bytes / Math.Pow(1000, power):0.#} {Units[power]}");
    }
}
