using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>Transfers the data of a restore.</summary>
internal interface IRestoreCopier
{
    int MaxConcurrency { get; }

    /// <summary>Copies a file from the snapshot to a path, and returns the id of the copy.</summary>
    Task<FileId> CopyAsync(
        EosClient client,
        RestoreNode file,
        string path,
        PutOptions options,
        CancellationToken cancel
    );
}

internal sealed class RestoreCopier : IRestoreCopier
{
    public int MaxConcurrency => 8;

    public async Task<FileId> CopyAsync(
        EosClient client,
        RestoreNode file,
        string path,
        PutOptions options,
        CancellationToken cancel
    )
    {
        await using var data = await client.OpenReadAsync(file.Source, cancel);
        if (file.Item.Holes.Length == 0 || options.Import is null)
            return (await client.PutAsync(path, data, options, cancel: cancel)).File;

        // Only an update can leave holes, and only a staged file may be incomplete meanwhile.
        var empty = await client.PutAsync(path, Stream.Null, options with { Size = 0 }, cancel: cancel);
        await SparseCopy.RunAsync(client, data, file.Item.Holes, (path, empty.File), cancel);
        return empty.File;
    }
}
