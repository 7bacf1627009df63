using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Has mounts commit their buffered writes before a request reports file sizes, because tools copy only as many bytes
/// as a listing shows. A silent mount keeps its writes and delays the request once. Mutable; owned by one operation.
/// </summary>
internal sealed class BufferedWrites(OpId op, OperationFacts facts, IOperationContext context)
{
    /// <summary>The time within which a mount must begin its commit.</summary>
    public static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly HashSet<ListedFile> _seen = [];
    private readonly HashSet<ulong> _silentMounts = [];
    private List<ListedFile> _pending = [];

    /// <param name="Contents">The open that wrote the listed contents. Every commit changes it.</param>
    private sealed record ListedFile(DirectoryId Directory, string Name, OpenId Contents);

    /// <summary>Adds a file to the next flush if it may have buffered writes, and returns whether it may.</summary>
    /// <param name="file">The file's record; for a hard link, that of its target.</param>
    public bool Add(DirectoryId directory, string name, FileRecord file)
    {
        if (file.Opened is not { Delegation: { } held } state || !Blocks(state))
            return false;

        var listed = new ListedFile(directory, name, file.Open);
        if (!_silentMounts.Contains(held.Mount) && _seen.Add(listed))
            _pending.Add(listed);
        return true;
    }

    /// <summary>Recalls the delegations of all added files at once, and waits for their commits.</summary>
    /// <returns>False if no file was added, so that nothing has to be read again.</returns>
    public async Task<bool> FlushAsync()
    {
        if (_pending.Count == 0)
            return false;

        var deadline = facts.Now + ResponseTimeout;
        while (true)
        {
            var remaining = new List<ListedFile>();
            foreach (var some in _pending.Chunk(facts.Settings.WalkWidth))
            {
                var arePending = await Task.WhenAll(some.Select(file => PollAsync(file, deadline)));
                remaining.AddRange(some.Where((_, at) => arePending[at]));
            }

            _pending = remaining;
            if (_pending.Count == 0)
                return true;
            await context.DelayAsync(PollInterval);
        }
    }

    /// <summary>Looks up a name, or the target if it is a hard link. Returns null if the directory is gone.</summary>
    public async Task<DirectoryProtocol.Found?> LookUpAsync(DirectoryId directory, string name)
    {
        var session = DirectorySession.OfRoot(facts, context);
        var found = await session.AskAsync(session.Lookup(directory, name)) as DirectoryProtocol.Found;
        return
            found?.Entry is FileEntry { File: { IsHardLink: true } link }
            && await new SharedFiles(session).FindAsync(directory, link.Link) is { } home
            ? await LookUpAsync(home.Directory, home.File.Name)
            : found;
    }

    /// <returns>Whether to keep waiting for the file's commit.</returns>
    private async Task<bool> PollAsync(ListedFile listed, Instant deadline)
    {
        if (
            await LookUpAsync(listed.Directory, listed.Name)
                is not { Entry: FileEntry { File.Opened: { Delegation.Mount: var mount } state } entry } found
            || entry.File.Open != listed.Contents
            || !Blocks(state)
        )
            return false;

        if (!state.IsRecalled)
            FileHolder.Recall(op, found.Directory, entry, facts, context);
        if (facts.Now < deadline || found.IsBeingWritten)
            return true;

        _silentMounts.Add(mount);
        return false;
    }

    private bool Blocks(OpenState state) => state.Blocks(MountIds.Of(op), facts.Now);
}
