using Eos.Api;

namespace Eos.Client;

/// <summary>Compares what a backup program has restored with the manifests, and changes nothing.</summary>
internal sealed class StagedTreeCheck(BackupReader reader, RestoreLog log, CancellationToken cancel)
{
    public async Task CheckAsync(StagedDirectory directory, IEnumerable<BackupEntry> entries)
    {
        foreach (var entry in entries.Where(one => one.IsStored))
        {
            var path = directory.PathOf(entry);
            if (directory.Find(entry) is not { } staged)
                log.Fail(path, "was not restored");
            else if (StagedDirectory.FindDamage(entry, staged.Entry) is { } damage)
                log.Fail(path, damage);
            else if (entry.IsDirectory)
                await CheckAsync(await StagedDirectory.ReadAsync(reader, path, staged.Id, cancel));
        }
    }

    public async Task CheckAsync(StagedDirectory directory)
    {
        if (directory.Manifest is { } manifest)
            await CheckAsync(directory, manifest.Entries);
        else
            log.Fail(directory.Path, $"was restored without its file {BackupNames.Manifest}");
    }
}
