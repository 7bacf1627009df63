using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// Changes modes entry by entry, for the forms of <c>chmod</c> that depend on each entry's mode or include files.
/// Failures are printed and the walk continues. Symbolic links below the top are not followed.
/// </summary>
/// <param name="mode">A valid octal or symbolic mode.</param>
internal sealed class ModeWalk(Session session, string mode, bool isRecursive, bool includesFiles)
{
    /// <summary>A directory that passes on its attributes has bit 02000. A request clears it with 04000.</summary>
    private const uint Inherits = Modes.SetGroupId,
        StopsInheritance = Modes.SetUserId;

    private const int Concurrency = 16;

    private readonly Lock _gate = new();
    private Errno _first;

    /// <summary>Returns the errno of the first failure, or 0.</summary>
    public async Task<int> RunAsync(string path, CancellationToken cancel)
    {
        await VisitAsync(path, await session.Client.StatAsync(path, cancel), cancel);
        return (int)_first;
    }

    private async Task VisitAsync(string path, Entry entry, CancellationToken cancel)
    {
        var isDirectory = entry.Kind == EntryKind.Directory;
        var old = entry.Attributes.Mode & ~Inherits;
        if (isDirectory && (entry.Attributes.Mode & Inherits) == 0)
            old |= StopsInheritance;
        var wanted = Modes.TryParse(mode) ?? SymbolicMode.Apply(mode, old, isDirectory);

        // A directory is opened before its contents are changed, and closed after them.
        var staysReadable = (wanted & Modes.OwnerReadExecute) == Modes.OwnerReadExecute;
        if (staysReadable)
            await TryAsync(() => ChangeAsync(path, entry, wanted, wanted == old, cancel));
        if (isDirectory && isRecursive)
            await TryAsync(() => VisitContentsAsync(path, cancel));
        if (!staysReadable)
            await TryAsync(() => ChangeAsync(path, entry, wanted, wanted == old, cancel));
    }

    private async Task VisitContentsAsync(string path, CancellationToken cancel)
    {
        var directories = new List<Entry>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = Concurrency, CancellationToken = cancel };
        var entries = session
            .Client.ListAsync(path, detailed: true, cancel)
            .Where(entry => EntryRoles.OfName(entry.Name).IsListed());
        await Parallel.ForEachAsync(entries, options, async (entry, token) =>
        {
            if (entry.Kind == EntryKind.File && includesFiles)
                await VisitAsync(PathOf(entry), entry, token);
            else if (entry.Kind == EntryKind.Directory)
                lock (_gate)
                    directories.Add(entry);
        });

        // A listing has only the parent's copy of a directory's mode, which may lag.
        foreach (var listed in directories)
            await TryAsync(async () =>
            {
                var current = await session.Client.StatAsync(PathOf(listed), cancel);
                if (current.Kind == EntryKind.Directory && current.Id == listed.Id)
                    await VisitAsync(PathOf(listed), current, cancel);
            });

        string PathOf(Entry entry) => $"{path.TrimEnd('/')}/{entry.Name}";
    }

    private async Task ChangeAsync(string path, Entry entry, uint wanted, bool isSame, CancellationToken cancel)
    {
        // The anchor fails the change if somebody has replaced the entry, for example with a symbolic link.
        var isFile = entry.Kind != EntryKind.Directory;
        var anchor = new Anchor(path, isFile && entry.Origin != default ? entry.Origin.Value : entry.Id, isFile);
        var staysOpen = SymbolicMode.IsValid(mode) && SymbolicMode.KeepsOthers(mode, entry.Attributes.Mode);
        var flags = staysOpen ? SetIds.StaysOpen : 0;
        try
        {
            await session.Client.AskAsync<Done>(
                head => new ChangeMode(head with { Anchors = [anchor] }, path, wanted) { SetIds = flags },
                cancel
            );
        }
        catch (EosException denied) when (denied.Why == Errno.NotPermitted && isSame && isRecursive)
        {
            // The entry of another user already has the mode.
        }
    }

    private async Task TryAsync(Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (EosException failure) when (failure.Why is not (Errno.NoNetwork or Errno.TimedOut) && isRecursive)
        {
            lock (_gate)
            {
                _first = _first == Errno.None ? failure.Why : _first;
                session.Terminal.WriteFailure(failure);
            }
        }
    }
}
