using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Roster;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Specifies who may run an administrative command, as in EOS.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum AdminRight
{
    /// <summary>Anybody; what it says or does is decided further on.</summary>
    Everybody = 1,

    /// <summary>uid 0, uid 3 and gid 4 (adm), and sudoers.</summary>
    Administrator = 2,

    /// <summary>uid 0 only.</summary>
    Root = 3,
}

/// <summary>Holds the context in which an administrative command is evaluated.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AdminFacts(
    Administer Request,
    VirtualIdentity Who,
    InstanceState Instance,
    ViewState View,
    Instant Now,
    GatewaySettings Settings
)
{
    /// <summary>Users and groups as the node has them that was asked.</summary>
    public UserBook Users { get; init; } = UserBook.Empty;

    /// <summary>Who has asked the node lately.</summary>
    public Func<ImmutableArray<SessionView>> Sessions { get; init; } = () => [];

    /// <summary>How the endpoints of routes are.</summary>
    public EndpointStandings Endpoints { get; init; } = EndpointStandings.None;

    /// <summary>The storage format of the instance.</summary>
    internal int Format { get; init; } = Levels.OfThisBuild.Formats.Highest;

    /// <summary>Null: the format of the instance allows this command.</summary>
    internal AdminVerdict? RequireAccounts() =>
        Levels.RequireAccounts(Format, $"'{Request.Noun} {Request.Verb}'") is { } error
            ? new AdminVerdict.No(error)
            : null;

    /// <summary>The n-th word, or nothing.</summary>
    public string Word(int index) => index < Request.Arguments.Length ? Request.Arguments[index] : "";

    public bool Has(string option) => Request.Options.ContainsKey(option);

    public string Option(string option) => Request.Options.GetValueOrDefault(option, "");
}

/// <summary>Represents the outcome of evaluating an administrative command.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record AdminVerdict
{
    public static AdminVerdict Say(params IEnumerable<string> lines) => new Tell([], [.. lines]);

    public static AdminVerdict Rows(IEnumerable<AdminRecord> records, IEnumerable<string>? lines = null) =>
        new Tell([.. records], [.. lines ?? []]);

    public static AdminVerdict Refuse(Errno why, string text) => new No(new Refusal(why, text));

    /// <summary>Change the configuration, then say so. The rule is pure and is asked about the newest state.</summary>
    public static AdminVerdict Change(Func<InstanceState, Revision> revise, params IEnumerable<string> lines) =>
        new Alter(revise, [.. lines]);

    /// <summary>Read rows beside the configuration first, below a prefix (<see cref="InstanceRows"/>).</summary>
    public static AdminVerdict Look(
        string prefix,
        Func<ImmutableSortedDictionary<string, string>, AdminVerdict> decide
    ) => new Read(prefix, decide);

    /// <summary>Ask the actor of that name on every node, then decide by what came in time.</summary>
    /// <param name="enough">With such an answer no other is waited for; null: all are.</param>
    public static AdminVerdict AskNodes(
        string actor,
        object message,
        Func<ImmutableArray<INodeReply>, AdminVerdict> decide,
        Func<INodeReply, bool>? enough = null
    ) => new Survey(actor, message, decide, enough, OnlyHere: false);

    /// <summary>The same of this node alone.</summary>
    public static AdminVerdict AskThisNode(
        string actor,
        object message,
        Func<ImmutableArray<INodeReply>, AdminVerdict> decide
    ) => new Survey(actor, message, decide, null, OnlyHere: true);

    /// <summary>Read the counters of this node's gateway, which are the answer.</summary>
    public static AdminVerdict Count(GatewaySignals.ReadCounts request) => new ReadCounts(request);

    /// <summary>It takes several replies: the operation answers <see cref="Report"/> or refuses.</summary>
    public static AdminVerdict Run(Func<OperationFacts, Operation> operation) => new Start(operation);

    public sealed record Tell(ImmutableArray<AdminRecord> Records, ImmutableArray<string> Lines) : AdminVerdict;

    public sealed record No(Refusal Why) : AdminVerdict;

    public sealed record Alter(Func<InstanceState, Revision> Revise, ImmutableArray<string> Lines) : AdminVerdict;

    public sealed record Read(string Prefix, Func<ImmutableSortedDictionary<string, string>, AdminVerdict> Decide)
        : AdminVerdict;

    public sealed record Survey(
        string Actor,
        object Message,
        Func<ImmutableArray<INodeReply>, AdminVerdict> Decide,
        Func<INodeReply, bool>? Enough,
        bool OnlyHere
    ) : AdminVerdict;

    public sealed record ReadCounts(GatewaySignals.ReadCounts Request) : AdminVerdict;

    public sealed record Start(Func<OperationFacts, Operation> Operation) : AdminVerdict;

    /// <summary>Read the roster of the nodes first.</summary>
    internal sealed record Consult(Func<RosterState, AdminVerdict> Decide) : AdminVerdict;

    /// <summary>Make the change that a <see cref="Consult"/> has decided, unless the roster has changed.</summary>
    internal sealed record Amend(Revision Revision, AdminVerdict Then) : AdminVerdict
    {
        /// <summary>Runs first, and may refuse the change.</summary>
        public Func<OperationFacts, Operation>? Check { get; init; }
    }
}

/// <summary>
/// Defines one row of the command table: a command, who may run it, and the pure rule that evaluates it.
/// </summary>
/// <param name="Verb">The verb, or an empty string if the command is the noun alone.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AdminVerb(string Noun, string Verb, AdminRight Right, Func<AdminFacts, AdminVerdict> Decide);
