using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Writes the pages that a share's link opens. Downloads work without scripts.</summary>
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
        input, button { max-width: 100%; box-sizing: border-box; padding: .45rem; font: inherit }
        button { border: 0; cursor: pointer }
        form { margin: 1rem 0 }
        [multiple] { width: 100%; margin-top: 1rem; padding: 3rem 1rem; border: 2px dashed #8888; border-radius: 6px }
        .error { color: light-dark(#b3261e, #ff8a80) }
        table { width: 100%; margin: 1rem 0; border-collapse: collapse }
        th, td { padding: .45rem 0; text-align: left }
        td { border-top: 1px solid #8884 }
        tr > :not(:first-child) { padding-left: 1.2rem; text-align: right; white-space: nowrap }
        @media (max-width: 30rem) { tr > :not(:first-child) { padding-left: .6rem; font-size: .85rem } }
        """;

    private const string UploadScript = """
        const input = document.querySelector("input");
        let queue = Promise.resolve();
        let pending = 0;
        const send = (file, path, status) => new Promise((resolve) => {
            if (file.size > Number(input.dataset.limit)) return resolve("This link has no room for the file.");
            const request = new XMLHttpRequest();
            request.open("PUT", `${input.dataset.url}/${path.split("/").map(encodeURIComponent).join("/")}`);
            request.setRequestHeader("X-OC-Mtime", Math.max(0, Math.floor(file.lastModified / 1000)));
            request.setRequestHeader("Accept", "text/html");
            request.upload.onprogress = ({ loaded, total }) => {
                status.textContent = `${Math.floor((100 * loaded) / (total || 1))}%`;
            };
            request.onloadend = () => {
                const body = request.responseText.split("</style>").pop();
                const reason = new DOMParser().parseFromString(body, "text/html").querySelector("p")?.textContent;
                resolve(request.status === 201 ? "" : reason || "The upload failed. Choose the file again.");
            };
            request.send(file);
        });
        const enqueue = (file, path) => {
            if (/\/(\.DS_Store|\._[^/]+)$/.test(path)) return;
            const cell = document.querySelector("table").insertRow().insertCell();
            cell.appendChild(document.createElement("bdi")).textContent = path;
            const status = cell.appendChild(document.createElement("p"));
            status.className = "quiet";
            status.textContent = "Waiting";
            pending++;
            queue = queue.then(async () => {
                const error = file ? await send(file, path, status) : "It cannot be read.";
                status.textContent = error || "Uploaded";
                if (error) status.className = "error";
                pending--;
            });
        };
        const enqueueDropped = (entry) => {
            const fail = () => enqueue(null, entry.fullPath.slice(1));
            if (entry.isFile) return entry.file((file) => enqueue(file, entry.fullPath.slice(1)), fail);
            const reader = entry.createReader();
            const next = () => reader.readEntries((part) => {
                part.forEach(enqueueDropped);
                if (part.length > 0) next();
            }, fail);
            next();
        };
        addEventListener("change", ({ target }) => {
            for (const file of target.files) enqueue(file, file.webkitRelativePath || file.name);
            target.value = "";
        });
        addEventListener("dragover", (event) => event.preventDefault());
        addEventListener("drop", (event) => {
            event.preventDefault();
            for (const item of event.dataTransfer.items) {
                const entry = item.webkitGetAsEntry();
                if (entry?.isDirectory) enqueueDropped(entry);
                else if (item.kind === "file") enqueue(item.getAsFile(), item.getAsFile().name);
            }
        });
        addEventListener("beforeunload", (event) => {
            if (pending > 0) event.preventDefault();
        });
        """;

    /// <summary>Loads the console's viewer for the links that have a <c>data-size</c>.</summary>
    private const string Viewer = $"""
        <link rel="stylesheet" href="{ConsoleEndpoint.Path}/preview.css">
        <script type="module" src="{ConsoleEndpoint.Path}/link.js"></script>

        """;

    private static readonly string[] Units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];

    public static string ContentSecurityPolicy { get; } =
        $"default-src 'none'; style-src 'self' 'sha256-{DigestOf(Style)}'; img-src 'self' data:; "
        + $"script-src 'self' 'sha256-{DigestOf(UploadScript)}'; connect-src 'self'; frame-src 'self'; "
        + "base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

    public static bool IsAccepted(HttpRequest request) =>
        request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase);

    public static Task WriteFileAsync(HttpContext http, OpenedLink link, Entry file) =>
        WriteAsync(
            http,
            link.Name,
            HeaderOf(link, Text(link.Name), UrlOf(link, [link.Name]), $"Download ({SizeOf(file.Size)})")
                + $"<p><br>{FileAnchor(UrlOf(link, [link.Name]), file, "Preview")}</p>\n{Viewer}"
        );

    /// <param name="names">The path of the directory below the shared one.</param>
    /// <param name="next">The cursor of the next page, or null on the last page.</param>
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
        return WriteAsync(http, names.LastOrDefault(link.Name), body.Append(Viewer).ToString());
    }

    /// <summary>Asks for the password, and shows nothing about the share.</summary>
    public static Task WritePasswordAsync(HttpContext http, bool isWrong)
    {
        const string form = """
            <form method="post">
            <input type="password" name="password" aria-label="Password" required autofocus>
            <button class="button">Open</button>
            </form>
            """;
        var hint = isWrong ? "<p class=\"error\">The password is wrong." : "<p>This link needs a password.";
        http.Response.StatusCode = StatusCodes.Status403Forbidden;
        return WriteAsync(http, "Enter the password", $"<h1>Enter the password</h1>\n{hint}</p>\n{form}\n");
    }

    /// <summary>Responds with the upload page for a browser, and with a hint for other clients.</summary>
    public static async Task WriteUploadAsync(HttpContext http, OpenedLink link)
    {
        const string exposure = "The directory is public: others without an account can read what you send.";
        var terms = $"up to {SizeOf(link.UploadLimit)} until {DateOf(link.Expires)}";
        var isPublic = await link.IsPublicAsync();
        if (!IsAccepted(http.Request))
        {
            var hint = $"this link accepts {terms}: curl -T FILE LINK/\n{(isPublic ? $"{exposure}\n" : "")}";
            http.Response.ContentType = "text/plain; charset=utf-8";
            await http.Response.WriteAsync(hint, http.RequestAborted);
            return;
        }

        var body = $"""
            <h1>Send files to {Text(link.Owner)}</h1>
            <p class="quiet">{Text(link.Name)} accepts {terms}. This link cannot show, change or delete files.</p>
            {(isPublic ? $"<p class=\"error\">{exposure}</p>" : "")}
            <input type="file" multiple aria-label="Files" data-url="{UrlOf(link, [])}" data-limit="{link.UploadLimit}">
            <p><br><label>Or choose a folder: <input type="file" webkitdirectory></label></p>
            <p class="quiet">Empty folders are left out.</p>
            <table aria-live="polite"></table>
            <script>{UploadScript}</script>
            """;
        await WriteAsync(http, link.Name, body);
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
        var url = $"{directory}/{Uri.EscapeDataString(entry.Name)}";
        var name = isDirectory ? Anchor(url, $"{Text(entry.Name)}/") : FileAnchor(url, entry, Text(entry.Name));
        var modified = DateOf(entry.Attributes.Times.Modified.ToDateTimeOffset());
        return $"<tr><td>{name}<td>{(isDirectory ? "" : SizeOf(entry.Size))}<td class=\"quiet\">{modified}\n";
    }

    public static string UrlOf(OpenedLink link, string[] names) =>
        string.Join('/', names.Prepend(link.Code).Select(Uri.EscapeDataString).Prepend(LinkEndpoint.Path));

    private static string Anchor(string url, string markup) => $"<a href=\"{url}\">{markup}</a>";

    private static string FileAnchor(string url, Entry file, string markup) =>
        $"<a href=\"{url}\" data-size=\"{file.Size}\">{markup}</a>";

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
