using System.ComponentModel;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.MoverProtocol;

namespace Eos.Namespace;

/// <summary>A request from the mover to one directory, and its reply.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MoverQuestion(IForDirectory message, OpId op)
{
    public IForDirectory Message => message;
    public OpId Op => op;
    public DirectoryProtocol.IReply? Answer { get; set; }
}

/// <summary>
/// Yields the requests that make up one directory move. The caller sets each reply before advancing. After a crash the
/// move is rerun from the start, and completed steps return their earlier replies.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MoverRules(MoveBegun order, Func<OpId> newOp)
{
    /// <summary>An upper bound on the number of ancestors of a directory.</summary>
    private const int MaxDepth = EosPath.MaxPath;

    private readonly DirectoryMove _move = order.Move;

    public MoveEnded End { get; private set; } = new(order.Call.Op, Errno.None, "");

    public IEnumerable<MoverQuestion> Run()
    {
        // Check this before the cycle check: a committed move has changed the ancestry and must be completed.
        var look = new Lookup(_move.Source, newOp(), _move.Name, order.Call.Op);
        var seen = new MoverQuestion(look, look.Op);
        yield return seen;
        var hasHappened = seen.Answer is Found { Earlier: Done };
        if (!hasHappened)
        {
            foreach (
                var question in CheckForCycle(_move.Target, _move.Child)
                    .Concat(CheckForCycle(_move.Source, _move.Exchanges?.Child ?? default))
            )
                yield return question;
            if (End.Why != Errno.None)
                yield break;
        }

        var prepare = CreateStep(
            new PrepareMove(_move.Target, order.Call, _move.NewName, _move.Source, IsDirectory: true, Overwrite: false)
            {
                Exchanges = _move.Exchanges,
            }
        );
        yield return prepare;
        var counterpart = (prepare.Answer as MoveCommitted)?.Entry;
        if (prepare.Answer is not Done && counterpart is null)
        {
            Fail(prepare.Answer);
            yield break;
        }
        var commit = CreateStep(
            new CommitMove(_move.Source, order.Call, _move.Name, _move.Target, _move.NewName, _move.Child)
            {
                Incoming = counterpart,
            }
        );
        yield return commit;
        if (commit.Answer is not (MoveCommitted or Done))
        {
            if (commit.Answer is MoveRefused)
                yield return CreateStep(new FinishMove(_move.Target, order.Call, _move.NewName, _move.Source, null));
            Fail(commit.Answer);
            yield break;
        }

        var moved = (commit.Answer as MoveCommitted)?.Entry;
        if (moved is not null)
            yield return CreateStep(new FinishMove(_move.Target, order.Call, _move.NewName, _move.Source, moved));
        foreach (
            var question in Settle(moved, _move.Source, _move.Target)
                .Concat(Settle(counterpart, _move.Target, _move.Source))
        )
            yield return question;
    }

    /// <param name="entry">The moved entry, or null if there is none or it is already settled.</param>
    private IEnumerable<MoverQuestion> Settle(DirectoryEntry? entry, DirectoryId from, DirectoryId to)
    {
        foreach (var question in entry is ChildEntry child ? UpdateParent(child, to) : [])
            yield return question;
        if (entry is not null)
            yield return CreateStep(new SettleMove(from, order.Call with { Caller = Caller.Root }));
    }

    /// <summary>Walks up to the root to rule out a cycle. No other move can change the path meanwhile.</summary>
    private IEnumerable<MoverQuestion> CheckForCycle(DirectoryId at, DirectoryId moved)
    {
        if (moved == default)
            yield break;
        for (var depth = 0; depth < MaxDepth; depth++)
        {
            if (at == moved)
            {
                End = End with { Why = Errno.Invalid, Text = "a directory cannot be moved below itself" };
                yield break;
            }
            if (at == DirectoryId.Root)
                yield break;
            var look = new Lookup(at, newOp(), "", null);
            var question = new MoverQuestion(look, look.Op);
            yield return question;
            if (question.Answer is not Found found)
            {
                End = End with { Why = Errno.NoEntry, Text = "the destination directory no longer exists" };
                yield break;
            }
            at = found.Self.Parent;
        }
        End = End with { Why = Errno.Loop, Text = "the chain of parent directories does not reach the root" };
    }

    /// <summary>Sets the moved directory's parent, initializing the directory first if necessary.</summary>
    private IEnumerable<MoverQuestion> UpdateParent(ChildEntry child, DirectoryId parent)
    {
        var set = new SetParent(child.Id, new Call(newOp(), 0, Caller.Root), parent, order.Number);
        var question = CreateStep(set);
        yield return question;
        if (question.Answer is not Unborn)
            yield break;
        yield return CreateStep(
            new Begin(child.Id, new Call(newOp(), 0, Caller.Root), child.Seed with { Parent = parent })
        );
        yield return CreateStep(set);
    }

    private void Fail(DirectoryProtocol.IReply? reply) =>
        End = reply switch
        {
            DirectoryProtocol.Refused x => End with { Why = x.Why, Text = x.Text },
            MoveRefused x => End with { Why = x.Why, Text = x.Text },
            _ => End with { Why = Errno.NoEntry, Text = "no such file or directory" },
        };

    private static MoverQuestion CreateStep(ICommand command) => new(command, command.Call.Op);
}
