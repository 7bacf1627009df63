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
    /// <summary>Any caller. The command itself may apply further checks.</summary>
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
    /// <summary>The users and groups known to the node that received the request.</summary>
    public UserBook Users { get; init; } = UserBook.Empty;

    /// <summary>Returns the recent client sessions of this node.</summary>
    public Func<ImmutableArray<SessionView>> Sessions { get; init; } = () => [];

    /// <summary>The status of the endpoints that routes point to.</summary>
    public EndpointStandings Endpoints { get; init; } = EndpointStandings.None;

    /// <inheritdoc cref="IssuedToken.SignersOf"/>
    internal Func<ImmutableArray<string>> TokenSigners { get; init; } = () => [];

    /// <inheritdoc cref="OperationFacts.Format"/>
    internal int Format { get; init; } = Levels.Current.Formats.Highest;

    /// <summary>Returns the argument at the index, or an empty string if there is none.</summary>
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

    internal static AdminVerdict Refuse(Refusal error) => new No(error);

    /// <summary>
    /// Changes the configuration, then prints the lines. <c>revise</c> is pure and gets the latest state.
    /// </summary>
    public static AdminVerdict Change(Func<InstanceState, Revision> revise, params IEnumerable<string> lines) =>
        new Alter(revise, [.. lines]);

    /// <summary>Reads the <see cref="InstanceRows"/> with a key prefix, then evaluates them.</summary>
    public static AdminVerdict Look(
        string prefix,
        Func<ImmutableSortedDictionary<string, string>, AdminVerdict> decide
    ) => new Read(prefix, decide);

    /// <summary>Sends a message to the named actor on every node and evaluates the timely replies.</summary>
    /// <param name="enough">Ends the wait at the first matching reply. If null, waits for all nodes.</param>
    public static AdminVerdict AskNodes(
        string actor,
        object message,
        Func<ImmutableArray<INodeReply>, AdminVerdict> decide,
        Func<INodeReply, bool>? enough = null
    ) => new Survey(actor, message, decide, enough, OnlyHere: false);

    /// <summary>Sends a message to the named actor on this node only and evaluates the reply.</summary>
    public static AdminVerdict AskThisNode(
        string actor,
        object message,
        Func<ImmutableArray<INodeReply>, AdminVerdict> decide
    ) => new Survey(actor, message, decide, null, OnlyHere: true);

    /// <summary>Replies with the counters of this node's gateway.</summary>
    public static AdminVerdict Count(GatewaySignals.ReadCounts request) => new ReadCounts(request);

    /// <summary>Runs a multi-step operation, which ends with a <see cref="Report"/> or an error.</summary>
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

    /// <summary>Repeats a change that does a part of the work, until none is left. Then prints the line.</summary>
    internal sealed record AlterInParts(Func<InstanceState, Revision> Revise, string Line) : AdminVerdict;

    /// <summary>Replies with a part of a listing; see <see cref="ReportPage"/>.</summary>
    internal sealed record Finished(Report Part) : AdminVerdict;

    /// <summary>Reads the node roster, then evaluates the command.</summary>
    internal sealed record Consult(Func<RosterState, AdminVerdict> Decide) : AdminVerdict;

    /// <summary>Applies the change that a <see cref="Consult"/> produced, unless the roster has changed.</summary>
    internal sealed record Amend(Revision Revision, AdminVerdict Then) : AdminVerdict
    {
        /// <summary>An optional check that runs first and may reject the change.</summary>
        public Func<OperationFacts, Operation>? Check { get; init; }

        /// <summary>Returns further rows to write, from the configuration that the change is applied to.</summary>
        public Func<InstanceState, IEnumerable<KeyValuePair<string, string?>>> MoreRows { get; init; } = _ => [];

        public Revision Revise(InstanceState now) => Revision with { Rows = Revision.Rows.SetItems(MoreRows(now)) };
    }
}

/// <summary>
/// Defines one row of the command table: a command, who may run it, and the pure rule that evaluates it.
/// </summary>
/// <param name="Verb">The verb, or an empty string if the command is the noun alone.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AdminVerb(string Noun, string Verb, AdminRight Right, Func<AdminFacts, AdminVerdict> Decide);
