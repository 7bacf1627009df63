using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>
/// Reads CERN's EOS for a check. An import relies on <c>fileinfo --json</c>, so this takes owners, modes and times from
/// <c>fileinfo -m</c>, attributes from <c>attr ls</c>, and sizes and contents from the opened file.
/// </summary>
internal sealed class EosProbe(EosCommands commands)
{
    private static XRootDLibrary Library => XRootDLibrary.Instance;

    /// <summary>Returns an entry, or the file behind a hard link. Returns null if the path does not exist.</summary>
    public async Task<SourceEntry?> FindAsync(string path)
    {
        SourceEntry named;
        try
        {
            named = await commands.DescribeBrieflyAsync(path);
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return null;
        }

        return named.LinkedFile is { } address ? await commands.DescribeBrieflyAsync(address) : named;
    }

    /// <summary>Returns an entry with the attributes that apply to it.</summary>
    /// <param name="address">The entry's own path, or its id.</param>
    public async Task<SyncEntry> WithAttributesAsync(string address, SourceEntry found)
    {
        var listed = await commands.ListAttributesAsync(address, found);
        var attributes = listed;
        foreach (
            var (key, value) in listed.Where(one =>
                one.Key.StartsWith(AttributeListing.LinkedPrefix, StringComparison.Ordinal)
            )
        )
        {
            // If the space has the key too, only 'attr get' combines both values.
            var own = $"sys.{key[AttributeListing.LinkedPrefix.Length..]}";
            var combined = listed.ContainsKey(own) ? await commands.FindAttributeAsync(address, found, own) : null;
            attributes = attributes.SetItem(own, combined ?? value);
        }

        return found.Entry with
        {
            Attributes = attributes,
        };
    }

    public async Task<ulong> ReadSizeAsync(string path) =>
        (ulong)(await commands.CallAsync(path, Library.StatOpened)).Size;

    public async Task<Stream> OpenAsync(string path, ulong size)
    {
        var file = await commands.CallAsync(path, Library.OpenToRead);
        return new CheckedStream(
            commands.Server.UrlOf(path),
            (long)size,
            (offset, into, _) => new(Task.Run(() => Library.Read(file, offset, into.Span), CancellationToken.None)),
            () => Library.Close(file)
        );
    }
}
