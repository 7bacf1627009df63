using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Copying;

/// <summary>Transfers the data of an exact restore.</summary>
internal interface IRestoreCopier
{
    int MaxConcurrency { get; }

    /// <summary>Copies a file from the snapshot to a new, private file, and returns the id of that.</summary>
    Task<FileId> StageAsync(EosClient client, RestoreNode file, string path, CancellationToken cancel);
}

internal sealed class RestoreCopier : IRestoreCopier
{
    private static readonly uint PrivateMode = Modes.Parse("600");

    public int MaxConcurrency => 8;

    public static PutOptions OptionsFor(RestoreNode file, ulong size) =>
        new(size, Overwrite: false)
        {
            Import = new(null, PrivateMode, SystemClock.Instance.Now, NoOptions),
            Supersedes = file.Item.Name,
        };

    public async Task<FileId> StageAsync(EosClient client, RestoreNode file, string path, CancellationToken cancel)
    {
        await using var data = await client.OpenReadAsync(file.Source, cancel);
        if (file.Item.Holes.Length == 0)
            return (await client.PutAsync(path, data, OptionsFor(file, file.Item.Size), cancel: cancel)).File;

        // Only an update can leave holes.
        var empty = await client.PutAsync(path, Stream.Null, OptionsFor(file, 0), cancel: cancel);
        await SparseCopy.RunAsync(client, data, file.Item.Holes, (path, empty.File), cancel);
        return empty.File;
    }
}
