using System.IO.Compression;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Streams a directory as an uncompressed ZIP file. An unreadable file aborts the download, so that an archive is never
/// silently incomplete. Symbolic links are skipped.
/// </summary>
internal static class ConsoleArchives
{
    /// <summary>Limits memory use, since the list of entries is kept until the archive is complete.</summary>
    private const int MaxEntries = 100_000;

    public static async Task DownloadAsync(ConsoleCall call)
    {
        var path = NamespaceCall.TrimTrailingSlash(call["path"]);
        call.Dependencies.Contents.RequireTls(call.Http.Request);
        var selected = call["names"].Split('/', StringSplitOptions.RemoveEmptyEntries).ToHashSet();
        var entries = new List<(string Name, Entry Entry)>();
        await CollectAsync(call, path, "", selected, entries);

        ConsoleFiles.SendAsAttachment(call.Http.Response, $"{(path == "/" ? "eos" : path.Split('/')[^1])}.zip");
        call.Http.Response.ContentType = "application/zip";
        await call.Http.Response.StartAsync(call.Cancel);
        // The body writer's stream allows the few synchronous writes that ZipArchive makes.
        var archive = await ZipArchive.CreateAsync(
            call.Http.Response.BodyWriter.AsStream(leaveOpen: true),
            ZipArchiveMode.Create,
            leaveOpen: true,
            null,
            call.Cancel
        );
        foreach (var (name, entry) in entries)
        {
            var isFile = entry.Kind == EntryKind.File;
            var member = archive.CreateEntry(
                name.Replace('\\', '_') + (isFile ? "" : "/"),
                CompressionLevel.NoCompression
            );
            if (entry.Attributes.Times.Modified.ToDateTimeOffset() is { Year: > 1980 and < 2107 } modified)
                member.LastWriteTime = modified;
            if (!isFile)
                continue;
            await using var contents = await member.OpenAsync(call.Cancel);
            await call.Client.GetAsync(NamespaceCall.Join(path, name), contents, cancel: call.Cancel);
        }
        await archive.DisposeAsync();
    }

    /// <summary>Collects entries recursively. An empty <paramref name="selected"/> set selects all names.</summary>
    private static async Task CollectAsync(
        ConsoleCall call,
        string directory,
        string prefix,
        HashSet<string> selected,
        List<(string, Entry)> entries
    )
    {
        await foreach (var entry in call.Client.ListAsync(directory, cancel: call.Cancel))
        {
            if (
                entry.Kind == EntryKind.Link
                || !EntryRoles.OfName(entry.Name).IsListed()
                || (selected.Count > 0 && !selected.Contains(entry.Name))
            )
                continue;
            if (entries.Count == MaxEntries)
                throw new EosException(
                    Errno.TooBig,
                    $"an archive can have at most {MaxEntries} entries: use 'eos cp -r'"
                );
            entries.Add((prefix + entry.Name, entry));
            if (entry.Kind == EntryKind.Directory)
                await CollectAsync(
                    call,
                    NamespaceCall.Join(directory, entry.Name),
                    $"{prefix}{entry.Name}/",
                    [],
                    entries
                );
        }
    }
}
