using System.Text;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>The file <see cref="BackupNames.Manifest"/>: a directory's record, and then one for each entry.</summary>
internal sealed record BackupManifest(BackupDirectory Directory, List<BackupEntry> Entries)
{
    public static byte[] Write(BackupListing listing) =>
        WriteLines(
            listing.Items.Select(item => BackupJson.Write(item.Entry)).Prepend(BackupJson.Write(listing.Directory))
        );

    public static byte[] WriteLines(IEnumerable<string> lines) =>
        Encoding.UTF8.GetBytes(string.Concat(lines.Select(line => line + '\n')));

    /// <exception cref="EosException">EBADMSG: the manifest is damaged, or from a later release.</exception>
    public static async Task<BackupManifest> ReadAsync(Stream stream, CancellationToken cancel)
    {
        using var reader = new StreamReader(stream);
        var directory = BackupJson.Read<BackupDirectory>(await reader.ReadLineAsync(cancel) ?? "");
        if (directory is not { Format: BackupDirectory.CurrentFormat, Self: not null })
            throw new EosException(Errno.BadMessage, "the manifest is damaged, or from a later release");

        var entries = new List<BackupEntry>();
        while (await reader.ReadLineAsync(cancel) is { } line)
            entries.Add(BackupJson.Read<BackupEntry>(line));
        return new(directory, entries);
    }
}
