using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using IndexChange = Eos.Kv.SystemProtocol.IndexChange;
using IndexOp = Eos.Kv.SystemProtocol.IndexOp;

namespace Eos.Namespace;

/// <summary>Removes ghosts: index rows for replicas that the directory no longer has.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GhostRules
{
    public static Decision DropGhosts(DirectoryState s, DropGhosts c, Facts facts)
    {
        if (!c.Call.Caller.IsRoot)
            return c.Refuse(Errno.NotPermitted, "only root can drop ghost entries");
        var done = c.Done();
        var here = s.Entries.WithReplicaOn(c.Fs, c.Files);
        var leaving = LeavingFrom(s, c.Fs);
        var ghosts = c.Files.Where(file => !here.Contains(file) && !leaving.Contains(file)).ToImmutableArray();
        return ghosts.IsEmpty
            ? Decision.Answer(done)
            : Decision.Accept(new GhostsDropped(c.StampAt(facts), c.Fs, ghosts), done);
    }

    /// <summary>Returns the index deletions for the event, whether or not the rows exist.</summary>
    public static ImmutableArray<IndexOp> Rows(GhostsDropped x) =>
        [
            .. x.Files.Select(file => new IndexOp(
                NamespaceIndex.Replicas,
                NamespaceIndex.Key(x.Fs, file),
                IndexChange.Delete,
                default,
                0
            )),
        ];

    /// <summary>Returns the files that are moving out but whose index rows this directory still owns.</summary>
    private static HashSet<FileId> LeavingFrom(DirectoryState s, FsId fs) =>
        s
            .Moves.Values.Where(move => move.HasRows)
            .Select(move => move.Entry)
            .OfType<FileEntry>()
            .Select(moved => moved.File)
            .Concat(s.Outbox.Values.Select(handover => handover.File))
            .Where(file => file.Content.Holders.Contains(fs))
            .Select(file => file.Id)
            .ToHashSet();
}
