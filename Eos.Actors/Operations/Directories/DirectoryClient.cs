using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Asks directories for one caller: finds them by path or number, follows links, looks at entries, changes and moves
/// them. What has no answer of its own for the client is a part of an operation, and may have another caller.
/// </summary>
/// <param name="context">Null: an operation gets it when it is run.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public partial class DirectoryClient(
    Head head,
    VirtualIdentity who,
    OperationFacts facts,
    IOperationContext? context = null
)
{
    private const int DefaultDepth = 7;

    private static readonly DirectoryRecord RootSeed = new(
        DirectoryId.Root,
        default,
        default,
        0x5ed,
        Times.At(Instant.Epoch),
        ImmutableSortedDictionary<string, string>.Empty
    );

    private readonly Dictionary<DirectoryId, DirectoryRecord> _seeds = new(DefaultDepth)
    {
        [DirectoryId.Root] = RootSeed,
    };

    private Caller? _caller;

    protected IOperationContext Context { get; set; } = context!;
    protected OpId Op => head.Op;
    protected VirtualIdentity Who => who;
    protected OperationFacts Facts => facts;

    private protected SharedFiles Shared => new(facts, Context);

    /// <summary>Where the caller may go at all.</summary>
    protected PathLimits Limits { get; } = new(who, facts.PublicAccessLevel);

    /// <summary>Who asks, with what spaces say of the rules in directories.</summary>
    protected Caller Caller =>
        _caller ??= who.Caller with
        {
            SpaceRules = facts.View().Configuration.SpaceRules(facts.Settings.Usual.Space),
            AsksAt = facts.Now.Seconds,
            IsExpiryPaused = facts.DeletionPause.StopsExpiry,
            LockIds = head.Claim.LockIds,
        };

    /// <summary>This request's operation, for changes that must happen once.</summary>
    protected DirectoryProtocol.Call Call => new(head.Op, head.AnsweredBelow, Caller);

    protected Refused Refuse(Errno why, string text) => new(head.Op, why, text);

    protected Refused Refuse(Refusal refusal) => Refuse(refusal.Why, refusal.Text);

    protected Refused Refuse(Refusal refusal, EosPath path) => Refuse(refusal.Why, $"{path}: {refusal.Text}");

    /// <summary>Hands a directory's refusal on; anything else that was not hoped for is stale or gone.</summary>
    protected Refused Refuse(DirectoryProtocol.IReply? reply, EosPath path) =>
        Refuse(RefusalOf(reply, path.ToString()));

    /// <inheritdoc cref="Refuse(DirectoryProtocol.IReply?, EosPath)"/>
    protected static Refusal RefusalOf(DirectoryProtocol.IReply? reply, string path) =>
        reply switch
        {
            DirectoryProtocol.Refused refused => new Refusal(refused.Why, $"{path}: {refused.Text}"),
            DirectoryProtocol.MoveRefused refused => new Refusal(refused.Why, $"{path}: {refused.Text}"),
            _ => new Refusal(Errno.NoEntry, $"{path}: no such file or directory"),
        };

    /// <summary>The answer that a directory's reply to a change is worth.</summary>
    protected IFinal OutcomeOf(DirectoryProtocol.IReply? reply, EosPath path) =>
        reply is DirectoryProtocol.Done ? new Done(Op) : Refuse(reply, path);

    /// <summary>Changes the configuration of the instance.</summary>
    /// <returns>Why it was not changed. Null: it was.</returns>
    protected async Task<IFinal?> ChangeInstanceAsync(Func<InstanceState, Revision> revise) =>
        await Context.AskInstanceAsync(new InstanceProtocol.Change(Op, revise)) switch
        {
            InstanceProtocol.NotChanged not => Refuse(not.Refusal),
            InstanceProtocol.NotKnown unknown => new Unknown(Op, unknown.Why),
            _ => null,
        };

    /// <summary>
    /// Asks a directory. If it was never begun and its seed is known, it is begun and asked again.
    /// </summary>
    /// <param name="patience">After this time the answer is null. Null: it is waited for without end.</param>
    protected async Task<DirectoryProtocol.IReply?> AskAsync(IForDirectory message, TimeSpan? patience = null)
    {
        var reply = await Context.AskDirectoryAsync(message, patience);
        if (reply is DirectoryProtocol.Unborn && _seeds.TryGetValue(message.Directory, out var seed))
        {
            await facts.OwnIds.UseAsync(Caller, call =>
                Context.AskDirectoryAsync(new DirectoryProtocol.Begin(seed.Id, call, seed))
            );
            reply = await Context.AskDirectoryAsync(message);
        }
        var self = (reply as DirectoryProtocol.Found)?.Self ?? (reply as DirectoryProtocol.Page)?.Self;
        if (self is not null)
            await LearnLinkAsync(self);
        if (reply is DirectoryProtocol.Done { Stranded.Length: > 0 } done)
            await Shared.GatherAsync(done.Directory, done.Stranded);
        return reply;
    }

    /// <summary>Asks many directories, so many at once as a walk may.</summary>
    /// <returns>The answers in the order of the messages.</returns>
    protected async Task<IReadOnlyList<DirectoryProtocol.IReply?>> AskAllAsync(IEnumerable<IForDirectory> messages)
    {
        var replies = new List<DirectoryProtocol.IReply?>();
        foreach (var some in messages.Chunk(facts.Settings.WalkWidth))
            replies.AddRange(await Task.WhenAll(some.Select(message => Context.AskDirectoryAsync(message))));
        return replies;
    }

    /// <summary>What a directory says of itself and of one name.</summary>
    /// <param name="name">Empty: of itself alone.</param>
    protected DirectoryProtocol.Lookup Lookup(DirectoryId directory, string name, OpId? earlier = null) =>
        new(directory, facts.NewOp(), name, earlier);

    /// <summary>The caller's limits in the directories of a walk.</summary>
    /// <param name="top">As the walk shows it.</param>
    /// <param name="real">The same directory without symbolic links.</param>
    protected Func<TreeNode, Refusal?> LimitBelow(EosPath top, EosPath real)
    {
        return Limits.AreNone ? _ => null : node => Limits.Open(RealPathOf(node));

        EosPath RealPathOf(TreeNode node)
        {
            var below = EosPath.OfOwn(node.Path).Names[top.Names.Length..];
            return below.Aggregate(real, (path, name) => path.Child(name));
        }
    }

    /// <summary>Remembers what an entry says, for this operation and for others.</summary>
    protected void Learn(DirectoryId parent, ChildEntry child)
    {
        _seeds[child.Id] = child.Seed;
        facts.Cache.Remember(parent, child, facts.Now);
    }
}
