using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Namespace;

/// <summary>
/// Defines the commands, queries, replies and events of a directory. The messages exchanged with filesystems are
/// defined in <see cref="FstProtocol"/>.
/// <para>
/// Gateways start each exchange. Any message may be lost; the sender retries with the same operation id, and a change
/// is applied once. A reply is sent after its events and all earlier ones are stored. An uninitialized directory
/// replies <see cref="Unborn"/>, and the receiver then sends <see cref="Begin"/> with the seed from the parent's entry.
/// A removed directory replies <see cref="Gone"/>.
/// </para>
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class DirectoryProtocol
{
    /// <summary>
    /// Identifies an operation and its caller, with the operation number below which the client has received all
    /// responses.
    /// </summary>
    [Wire("call")]
    public readonly partial record struct Call(
        [Field(1)] OpId Op,
        [Field(2)] ulong AnsweredBelow,
        [Field(3)] Caller Caller
    );

    // Commands.

    /// <summary>
    /// Represents a request to change a directory. <see cref="Call.Op"/> ensures that a retry gets the same reply as
    /// the first attempt. Each command record provides everything that <see cref="DirectoryRules"/> needs to process
    /// it.
    /// </summary>
    public interface ICommand : IForDirectory
    {
        [Field(2)]
        Call Call { get; }

        /// <summary>
        /// Returns the names that the command affects. It waits while a pending move has reserved one of them.
        /// </summary>
        IEnumerable<string> NamesIn(DirectoryState directory);

        /// <summary>Whether and why the command needs the attributes of a linked directory.</summary>
        LinkedAttributes LinkedAttributes { get; }

        /// <summary>Decides on the command once all its prerequisites are available.</summary>
        Decision Decide(DirectoryState directory, Facts facts);
    }

    /// <summary>Specifies whether a command needs a linked directory's attributes, sent with the caller.</summary>
    public enum LinkedAttributes
    {
        /// <summary>The attributes are irrelevant, or the sender has already applied them.</summary>
        Unused = 0,

        /// <summary>The attributes are needed for the access check, which root skips.</summary>
        ForAccess = 1,

        /// <summary>The attributes also determine how a new entry is created, so root needs them too.</summary>
        ForNewEntries = 2,
    }

    /// <summary>A command that applies to one name in the directory.</summary>
    public interface INamedCommand : ICommand
    {
        [Field(3)]
        string Name { get; }

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [Name];
    }

    /// <summary>A command that creates, changes or removes one file or link. A token for that file suffices.</summary>
    public interface IFileCommand : INamedCommand;

    /// <summary>A command that applies to the whole directory, or to entries identified by id.</summary>
    public interface IWholeCommand : ICommand
    {
        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;
    }

    // Queries.

    /// <summary>Represents a read-only request. The reply reflects only state that is already stored.</summary>
    public interface IQuery : IForDirectory
    {
        [Field(2)]
        OpId Op { get; }

        /// <summary>
        /// Returns the names that the reply depends on. The query waits while a pending move has reserved one of them.
        /// </summary>
        IEnumerable<string> NamesIn(DirectoryState directory);

        /// <summary>Computes the reply from the state of an initialized directory.</summary>
        IReply Answer(DirectoryState directory);
    }

    /// <summary>
    /// Reads the directory's record, one entry and the outcome of an earlier attempt. The reply is <see cref="Found"/>.
    /// </summary>
    /// <param name="Name">The entry to look up, or empty for none.</param>
    /// <param name="Earlier">An operation that may already have been applied to this directory.</param>
    [Message("dir.lookup")]
    public sealed partial record Lookup(
        DirectoryId Directory,
        OpId Op,
        [Field(3)] string Name,
        [Field(4)] OpId? Earlier
    ) : IQuery, ISleepQuery
    {
        [Field(6)]
        internal bool InSleep { get; init; }

        bool ISleepQuery.InSleep => InSleep;

        IQuery ISleepQuery.Waking => this with { InSleep = false };

        /// <summary>If set, reports a filesystem on which open writers have uncommitted data for the file.</summary>
        [Field(5)]
        internal FsId? Writer { get; init; }

        /// <summary>If set, asks for <see cref="Found.Private"/> on behalf of the user with this uid.</summary>
        [Field(7)]
        internal uint? Saver { get; init; }

        /// <summary>The current time if there is a <see cref="Saver"/>, because the steps of saves expire.</summary>
        [Field(8)]
        internal Instant SavesAt { get; init; }

        /// <summary>If set, asks for <see cref="Found.NextShareId"/> after the saver's rename to this name.</summary>
        [Field(300)]
        internal string? NewName { get; init; }

        /// <summary>Returns no names for a retry of the move that reserved the name, so it does not wait.</summary>
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) =>
            directory.Prepared.TryGetValue(Name, out var held) && held.Op == Earlier ? [] : [Name];

        IReply IQuery.Answer(DirectoryState directory) => LookupRules.Find(directory, this);
    }

    /// <summary>Lists up to one page of entries after a name. The reply is <see cref="Page"/>.</summary>
    [Message("dir.read-page")]
    public sealed partial record ReadPage(
        DirectoryId Directory,
        OpId Op,
        [Field(3)] string After,
        [Field(4)] uint Limit
    ) : IQuery
    {
        /// <summary>Whether to fill <see cref="Page.Uploads"/>.</summary>
        [Field(5)]
        internal bool IncludesUploads { get; init; }

        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => LookupRules.HeldNamesOnPage(directory, this);

        IReply IQuery.Answer(DirectoryState directory) => LookupRules.ReadPage(directory, this);
    }

    // Replies.

    /// <summary>Represents a directory's reply to a command or query.</summary>
    public interface IReply
    {
        [Field(1)]
        DirectoryId Directory { get; }

        [Field(2)]
        OpId Op { get; }
    }

    /// <summary>
    /// A reply that is stored for retries of its operation. See <see cref="EntryShapes.Remembered"/>.
    /// </summary>
    public interface IRememberedReply : IReply;

    /// <summary>Indicates that a command was applied, by this attempt or an earlier one.</summary>
    [Message("dir.done")]
    public sealed partial record Done(DirectoryId Directory, OpId Op) : IRememberedReply, IReportingReply
    {
        /// <summary>The hidden file whose links are now all elsewhere. Empty if none, and on a retry.</summary>
        [NotEncoded("remembered")]
        [Field(3)]
        internal string Stranded { get; init; } = "";

        /// <summary>Whether an adopted file is visible, but may not be stored yet.</summary>
        [NotEncoded("remembered")]
        [Field(10)]
        internal bool IsDeferred { get; init; }

        /// <summary>The file that a mount has created. Null for other commands, and on a retry.</summary>
        [NotEncoded("remembered")]
        [Field(11)]
        internal FileRecord? Created { get; init; }

        /// <summary>The directory's record, which comes with <see cref="Created"/>.</summary>
        [NotEncoded("remembered")]
        [Field(12)]
        internal DirectoryRecord? Self { get; init; }

        /// <summary>Whether the command has emptied and sealed the directory.</summary>
        [NotEncoded("remembered")]
        [Field(20)]
        internal bool IsSealed { get; init; }

        /// <summary>The <see cref="Facts.Epoch"/> of a directory that the command has initialized, or 0.</summary>
        [NotEncoded("remembered")]
        [Field(21)]
        internal ulong Epoch { get; init; }

        [NotEncoded("remembered")]
        [Field(40)]
        internal TurnReport? Report { get; init; }

        TurnReport? IReportingReply.Report => Report;

        IReply IReportingReply.With(TurnReport report) => this with { Report = report };
    }

    /// <summary>Indicates that the request was rejected and nothing was changed.</summary>
    [Message("dir.refused")]
    public sealed partial record Refused(DirectoryId Directory, OpId Op, [Field(3)] Errno Why, [Field(4)] string Text)
        : IReply
    {
        [Field(5)]
        internal ErrorReason Reason { get; init; }

        internal Refusal Refusal => new(Why, Text) { Reason = ReleasedErrors.ReasonOf(Reason, Why, Text) };
    }

    /// <summary>Indicates an unknown or pending outcome. The sender retries with the same operation id.</summary>
    [Message("dir.unknown")]
    public sealed partial record Unknown(DirectoryId Directory, OpId Op) : IReply;

    /// <summary>
    /// Indicates an uninitialized directory. The sender sends <see cref="Begin"/> with the seed from the parent's entry
    /// and retries.
    /// </summary>
    [Message("dir.unborn")]
    public sealed partial record Unborn(DirectoryId Directory, OpId Op) : IReply;

    /// <summary>Indicates that the directory was removed. The sender should resolve the path again.</summary>
    [Message("dir.gone")]
    public sealed partial record Gone(DirectoryId Directory, OpId Op) : IReply
    {
        /// <summary>The directory's <see cref="DirectoryRecord.Snapshots"/> in the reply to a query, or 0.</summary>
        [Field(3)]
        internal DirectoryId Snapshots { get; init; }

        /// <summary>The directory's last record in the reply to a <see cref="Lookup"/> of itself, or null.</summary>
        [Field(4)]
        internal DirectoryRecord? Last { get; init; }
    }

    /// <summary>Carries the result of a name lookup, with the directory's own record and counts.</summary>
    /// <param name="Entry">The entry, or null if the name does not exist.</param>
    /// <param name="Earlier">The reply to an earlier attempt, if this directory has it.</param>
    [Message("dir.found")]
    public sealed partial record Found(
        DirectoryId Directory,
        OpId Op,
        [Field(3)] DirectoryRecord Self,
        [Field(4)] DirectoryCounts Counts,
        [Field(5, As = nameof(EntryShapes.Entry))] DirectoryEntry? Entry,
        [Field(6, As = nameof(EntryShapes.Remembered))] IReply? Earlier
    ) : IReply
    {
        /// <summary>The totals of the whole tree, as last reported to the directory.</summary>
        [Field(7)]
        public TreeCounts Tree { get; init; }

        /// <inheritdoc cref="Totals.Changes"/>
        [Field(300)]
        internal ulong Changes { get; init; }

        /// <summary>The filesystem on which open writers recently had uncommitted data for the file, or null.</summary>
        [Field(8)]
        internal FsId? Writer { get; init; }

        /// <inheritdoc cref="WriterRules.IsBeingWritten"/>
        [Field(9)]
        internal bool IsBeingWritten { get; init; }

        /// <inheritdoc cref="Facts.Epoch"/>
        [Field(10)]
        internal ulong Epoch { get; init; }

        /// <summary>The permissions of the private entry that the saver has taken the name from, or null.</summary>
        [Field(11)]
        internal FileRecord? Private { get; init; }

        /// <summary>The saver's <see cref="PrivatePaths"/> below the name, or in the directory without one.</summary>
        [Field(12)]
        internal string PrivateBelow { get; init; } = "";

        /// <inheritdoc cref="SaveRules.PredictShareId"/>
        [Field(301)]
        internal ulong? NextShareId { get; init; }

        /// <summary>The lease on the name of a subdirectory, or null.</summary>
        [Field(13)]
        internal NameGrant? Grant { get; init; }
    }

    [Message("dir.page")]
    public sealed partial record Page(
        DirectoryId Directory,
        OpId Op,
        [Field(3)] DirectoryRecord Self,
        [Field(4, As = nameof(EntryShapes.Entry))] ImmutableArray<DirectoryEntry> Entries,
        [Field(5)] bool More
    ) : IReply
    {
        [Field(6)]
        public DirectoryCounts Counts { get; init; }

        /// <summary>The totals of the whole tree, as last reported to the directory.</summary>
        [Field(7)]
        public TreeCounts Tree { get; init; }

        /// <summary>On a first page, one file for each set of permissions that running uploads will store.</summary>
        [Field(8, As = nameof(EntryShapes.Entry))]
        internal ImmutableArray<DirectoryEntry> Uploads { get; init; } = [];
    }

    // Events. Fields may be appended, but their meaning must never change.

    /// <summary>
    /// Represents a permanently stored change to a directory. Each event record provides everything needed to process
    /// it.
    /// </summary>
    public interface IEvent
    {
        [Field(1)]
        Stamp Stamp { get; }

        /// <summary>Returns the state after the event. Never fails for an event that the rules produced.</summary>
        DirectoryState ApplyTo(DirectoryState directory);

        /// <summary>Returns the items that the event changes, from which the index changes are derived.</summary>
        /// <param name="before">The state of the directory before the event.</param>
        Touched TouchedIn(DirectoryState before);

        /// <summary>Returns the reply for a retry of the operation, or null if a retry is evaluated again.</summary>
        IRememberedReply? ReplyOf(DirectoryId directory);
    }

    /// <summary>An event whose operation, if retried, changes nothing and returns <see cref="Done"/>.</summary>
    public interface IDoneEvent : IEvent
    {
        IRememberedReply? IEvent.ReplyOf(DirectoryId directory) => new Done(directory, Stamp.Op);
    }

    /// <summary>An event whose operation can safely be evaluated again if it is retried.</summary>
    public interface IRepeatableEvent : IEvent
    {
        IRememberedReply? IEvent.ReplyOf(DirectoryId directory) => null;
    }

    /// <summary>
    /// Records the operation and time of an event, and the operation number below which the client's replies may be
    /// discarded.
    /// </summary>
    [Wire("stamp")]
    public readonly partial record struct Stamp(
        [Field(1)] OpId Op,
        [Field(2)] ulong AnsweredBelow,
        [Field(3)] Instant At
    );

    // Local signals, which never leave the process.

    /// <summary>A timer message that expires opens and resends pending requests.</summary>
    public sealed record Tick;

    /// <summary>A timer message that sends pending updates of the tree totals.</summary>
    public sealed record TotalsTick;

    /// <summary>Stops the actor after its pending replies are sent. Used for hand-off and passivation.</summary>
    public sealed record Stop;
}
