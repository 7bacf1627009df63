using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Finds out whether a snapshot may show the data of a live file.</summary>
internal sealed class ShownFiles(IOperationContext context)
{
    /// <summary>
    /// Checks for a file that has had its name since its directory's latest snapshot, or that an undo row refers to.
    /// </summary>
    /// <returns>Also the epoch of the tree's latest snapshot, up to which the answer holds.</returns>
    public async Task<(bool MayBeShown, ulong Epoch)> CheckAsync(
        DirectoryRecord directory,
        string name,
        FileRecord file
    )
    {
        var mark = PreservationRules.MarkOf(directory, file);
        var epochs = (await UndoPage.ReadAsync(context, UndoKeys.Tree(mark), limit: 1)).Epochs;
        if (epochs.Latest == 0)
            return (false, 0);

        var entry = UndoKeys.Entry(mark, directory.Id, name);
        var latest =
            directory.Snapshots == mark ? directory.Exclusion.ForFile(name).LatestOutside(epochs.Snapshots) : 0;
        if (latest > 0 && !await HasRowAsync(entry, UndoKeys.At(entry, latest - 1)))
            return (true, epochs.Latest);
        return (await HasRowAsync(UndoKeys.Contents(mark, PreservedName.Of(file)), default), epochs.Latest);
    }

    /// <summary>
    /// Returns EPERM if a file in an excluded directory is still in a snapshot, or else null. Other directories with
    /// snapshots reject every eviction themselves.
    /// </summary>
    public async Task<Refusal?> CheckEvictionAsync(TapeFile file, TapeStep step) =>
        step is TapeStep.Evict or TapeStep.EvictNow
        && file.Directory.Exclusion.IsActive
        && (await CheckAsync(file.Directory, file.Path.Name, file.Record)).MayBeShown
            ? new(Errno.NotPermitted, "cannot be evicted while an earlier snapshot shows it")
            : null;

    private async Task<bool> HasRowAsync(byte[] prefix, ReadOnlyMemory<byte> after) =>
        !(await UndoPage.ReadAsync(context, prefix, after, limit: 1)).Rows.IsEmpty;
}
