using Eos.Api;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Services;

/// <summary>Finds the directories in which a mirror has lost files, so that it compares them again.</summary>
internal sealed class MirrorRepair(TreeDependencies dependencies, DirectoryId top, MirrorProgress progress)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5),
        MaxInterval = TimeSpan.FromMinutes(5);

    private Queue<FileSource> _sources = [];
    private byte[] _after = [];
    private Instant _scannedAt;
    private HashSet<DirectoryId> _found = [];
    private HashSet<DirectoryId> _foundBefore = [];
    private TimeSpan _pause = Interval;

    /// <summary>Reads the next page of degraded files. Returns the source's listings to compare.</summary>
    public async Task<List<TreeName>> FindAsync(CancellationToken cancel)
    {
        if (_sources.Count == 0)
        {
            if ((dependencies.Now - _scannedAt).Duration() < _pause)
                return [];
            _sources = new(await dependencies.RunAsync(steps => Task.FromResult(steps.LostFiles.Sources()), cancel));
        }

        var (directories, next) = await dependencies.RunAsync(
            steps => steps.LostFiles.ReadAsync(top, _sources.Peek(), _after),
            cancel
        );
        var fresh = directories.Where(_found.Add).ToHashSet();
        _after = next ?? [];
        if (next is null)
            _sources.Dequeue();
        if (_sources.Count == 0)
            EndScan();
        return fresh.Count == 0
            ? []
            :
            [
                .. (await progress.FindSourcesAsync(fresh)).Select(source => new TreeName(
                    source,
                    MirrorProgress.Listing
                )),
            ];
    }

    /// <summary>Slows down while the same files stay lost, as when the source has lost them too.</summary>
    private void EndScan()
    {
        var isStuck = _found.Count > 0 && _found.SetEquals(_foundBefore);
        _pause = isStuck ? TimeSpan.FromTicks(Math.Min(_pause.Ticks * 2, MaxInterval.Ticks)) : Interval;
        _foundBefore = _found;
        _found = [];
        _scannedAt = dependencies.Now;
    }
}
