using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Provides client extension methods that read and write files as streams.</summary>
public static class EosStreams
{
    /// <summary>
    /// Opens the current version of a file as a seekable stream. It never returns bytes of another version: if the file
    /// changes and the opened version is gone, a read fails with ESTALE.
    /// </summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The path of the file.</param>
    /// <param name="cancellationToken">Cancels the open. Each read takes its own token.</param>
    /// <exception cref="EosException">The file does not exist or may not be read.</exception>
    public static async Task<Stream> OpenReadAsync(
        this EosClient client,
        string path,
        CancellationToken cancellationToken
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(client);
        return (await OpenedVersion.OpenAsync(client.NotNull(path), path, cancellationToken)).CreateStream();
    }

    /// <summary>Starts uploading a new file, which replaces an existing one when it is committed.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The path of the file. Its directory must exist.</param>
    /// <param name="cancellationToken">Cancels the open. Each write and the commit take their own tokens.</param>
    /// <exception cref="EosException">The caller may not create the file.</exception>
    public static Task<UploadStream> CreateAsync(
        this EosClient client,
        string path,
        CancellationToken cancellationToken
    ) => client.CreateAsync(path, null, cancellationToken);

    /// <summary>Starts uploading a new file with options such as its size, checksum type or a condition.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The path of the file. Its directory must exist.</param>
    /// <param name="options">How to store the file, or null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the open. Each write and the commit take their own tokens.</param>
    /// <exception cref="EosException">The caller may not create the file.</exception>
    public static async Task<UploadStream> CreateAsync(
        this EosClient client,
        string path,
        PutOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(client);
        options ??= new PutOptions();
        await client.NotNull(path).AskAsync<Done>(head => options.ToRequest(head, path).AsTrial(), cancellationToken);
        return new UploadStream(client, path, options);
    }
}
