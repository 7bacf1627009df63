using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>One version of a file, opened for reading. It holds no connection, so it needs no disposal.</summary>
/// <param name="Opened">The response to the open, with the contents of a small file if they are known.</param>
internal sealed record OpenedVersion(EosClient Client, string Path, Redirect Opened)
{
    private bool HasContents => (ulong)Opened.Bytes.Length == Opened.Size;

    /// <summary>Opens the current version. A small file on the gateway's node arrives with the response.</summary>
    public static async Task<OpenedVersion> OpenAsync(EosClient client, string path, CancellationToken cancel) =>
        new(
            client,
            path,
            await client.AskAsync<Redirect>(head => new OpenRead(head, path) { TakesBytes = true }, cancel)
        );

    /// <summary>Opens the version that an entry describes, or fails with ESTALE if the file has changed.</summary>
    public static async Task<OpenedVersion> OpenAsync(
        EosClient client,
        string path,
        Entry expected,
        CancellationToken cancel
    )
    {
        var version = await OpenAsync(client, path, cancel);
        return version.Opened.Entry is { } found && VersionOf(found) != VersionOf(expected)
            ? throw DownloadStream.ChangedError(path)
            : version;
    }

    /// <summary>Returns a stream of the version that an entry describes, even if the file has grown since.</summary>
    /// <remarks>An entry has no generation, so all updates since the file's upload must then be appends.</remarks>
    public static async Task<Stream> OpenListedAsync(
        EosClient client,
        string path,
        Entry listed,
        CancellationToken cancel
    )
    {
        var current = await OpenAsync(client, path, cancel);
        if (current.Opened.Entry is not { } found || VersionOf(found) == VersionOf(listed))
            return current.CreateStream();
        if (found.Id != listed.Id || found.Size <= listed.Size)
            throw DownloadStream.ChangedError(path);

        var prefix = new ReadVersion(current.Opened.File, default, Generation: 0, listed.Size, listed.Checksum);
        return new DownloadStream(client, path, current.Opened, prefix);
    }

    /// <summary>Fetches the contents if they are small, so that they outlast a replacement of the file.</summary>
    public async Task<OpenedVersion> WithSmallContentsAsync(CancellationToken cancel)
    {
        if (HasContents || Opened.Size > SmallBytes)
            return this;
        var bytes = new byte[Opened.Size];
        await using var stream = CreateStream();
        await stream.ReadExactlyAsync(bytes, cancel);
        return this with { Opened = Opened with { Bytes = bytes } };
    }

    /// <summary>Returns a seekable stream, which sends no request before its first read.</summary>
    public Stream CreateStream() =>
        HasContents
            ? new MemoryStream(Opened.Bytes.ToArray(), writable: false)
            : new DownloadStream(Client, Path, Opened, ReadVersion.Of(Opened));

    private static (ulong, ulong, Instant) VersionOf(Entry file) =>
        (file.Id, file.Size, file.Attributes.Times.Modified);
}
