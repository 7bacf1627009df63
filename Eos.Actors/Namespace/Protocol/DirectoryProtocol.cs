using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;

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
    public readonly record struct Call(OpId Op, ulong AnsweredBelow, Caller Caller);

    // commands

    /// <summary>
    /// Represents a request to change a directory. <see cref="Call.Op"/> ensures that a retry gets the same reply as
    /// the first attempt. Each command record provides everything that <see cref="DirectoryRules"/> needs to process
    /// it.
    /// </summary>
    public interface ICommand : IForDirectory
    {
        Call Call { get; }

        /// <summary>
        /// Names that the command is about. It waits while a renaming from another directory holds one of them.
        /// </summary>
        IEnumerable<string> NamesIn(DirectoryState directory);

        /// <summary>What the command needs of the directory that this one is linked to.</summary>
        LinkedAttributes LinkedAttributes { get; }

        /// <summary>Judges the command, once all that it needs is there.</summary>
        Decision Decide(DirectoryState directory, Facts facts);
    }

    /// <summary>
    /// Whether a command is judged by the attributes of a linked directory. They come with the caller.
    /// </summary>
    public enum LinkedAttributes
    {
        /// <summary>They don't matter, or the sender has applied them.</summary>
        Unused = 0,

        /// <summary>They say who may do it. Root does it without them.</summary>
        ForAccess = 1,

        /// <summary>They also say how a new entry is made, so root needs them too.</summary>
        ForNewEntries = 2,
    }

    /// <summary>About one entry of the directory, or a name for one.</summary>
    public interface INamedCommand : ICommand
    {
        string Name { get; }

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [Name];
    }

    /// <summary>Makes, changes or takes away one file or link: a token for that file is enough.</summary>
    public interface IFileCommand : INamedCommand;

    /// <summary>About the directory as a whole, or about entries by their numbers.</summary>
    public interface IWholeCommand : ICommand
    {
        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;
    }

    // queries

    /// <summary>Asks to look: answered from what is stored when the answer leaves.</summary>
    public interface IQuery : IForDirectory
    {
        OpId Op { get; }

        /// <summary>
        /// Names that the answer is about. The query waits while a renaming from another directory holds one of them.
        /// </summary>
        IEnumerable<string> NamesIn(DirectoryState directory);

        /// <summary>The answer of a directory that has begun.</summary>
        IReply Answer(DirectoryState directory);
    }

    /// <summary>
    /// The directory's attributes, one of its entries, and what became of an earlier try. Answered <see cref="Found"/>.
    /// </summary>
    /// <param name="Name">Empty: no entry is asked for.</param>
    /// <param name="Earlier">An operation that may have been done here before.</param>
    public sealed record Lookup(DirectoryId Directory, OpId Op, string Name, OpId? Earlier) : IQuery, ISleepQuery
    {
        internal bool InSleep { get; init; }

        bool ISleepQuery.InSleep => InSleep;

        IQuery ISleepQuery.Waking => this with { InSleep = false };

        /// <summary>Says that open writers have uncommitted bytes of the file there; null: says nothing.</summary>
        internal FsId? Writer { get; init; }

        /// <summary>Whoever holds the name itself, and has come again, does not wait.</summary>
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) =>
            directory.Prepared.TryGetValue(Name, out var held) && held.Op == Earlier ? [] : [Name];

        IReply IQuery.Answer(DirectoryState directory) => LookupRules.Find(directory, this);
    }

    /// <summary>Entries after a name, at most a page. Answered <see cref="Page"/>.</summary>
    public sealed record ReadPage(DirectoryId Directory, OpId Op, string After, uint Limit) : IQuery
    {
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => LookupRules.HeldNamesOnPage(directory, this);

        IReply IQuery.Answer(DirectoryState directory) => LookupRules.ReadPage(directory, this);
    }

    // replies

    /// <summary>Represents a directory's reply to a command or query.</summary>
    public interface IReply
    {
        DirectoryId Directory { get; }
        OpId Op { get; }
    }

    /// <summary>
    /// An answer that is kept, and stored, for repetitions of the operation: <see cref="EntryShapes.Remembered"/>.
    /// </summary>
    public interface IRememberedReply : IReply;

    /// <summary>Indicates that a command was applied, by this attempt or an earlier one.</summary>
    public sealed record Done(DirectoryId Directory, OpId Op) : IRememberedReply
    {
        /// <summary>A hidden file whose names all lie elsewhere now; empty: none, or a repetition.</summary>
        internal string Stranded { get; init; } = "";
    }

    /// <summary>The rules said no; nothing changed.</summary>
    public sealed record Refused(DirectoryId Directory, OpId Op, Errno Why, string Text) : IReply
    {
        internal ErrorReason Reason { get; init; }

        internal Refusal Refusal => new(Why, Text) { Reason = Reason };
    }

    /// <summary>
    /// Nobody can say whether it happened, or it can't be decided yet: repeat with the same operation id.
    /// </summary>
    public sealed record Unknown(DirectoryId Directory, OpId Op) : IReply;

    /// <summary>Never begun: send <see cref="Begin"/> with the seed from the parent's entry and repeat.</summary>
    public sealed record Unborn(DirectoryId Directory, OpId Op) : IReply;

    /// <summary>Removed: whoever knew it by a name should look again.</summary>
    public sealed record Gone(DirectoryId Directory, OpId Op) : IReply;

    /// <summary>Carries the result of a name lookup, with the directory's own record and counts.</summary>
    /// <param name="Entry">The entry, or null if the name does not exist.</param>
    /// <param name="Earlier">The reply to an earlier attempt, if this directory has it.</param>
    public sealed record Found(
        DirectoryId Directory,
        OpId Op,
        DirectoryRecord Self,
        DirectoryCounts Counts,
        DirectoryEntry? Entry,
        IReply? Earlier
    ) : IReply
    {
        /// <summary>Of the whole tree, as far as the directory has heard.</summary>
        public TreeCounts Tree { get; init; }

        /// <summary>Where open writers of the file have lately had uncommitted bytes; null: nowhere.</summary>
        internal FsId? Writer { get; init; }

        /// <inheritdoc cref="WriterRules.IsBeingWritten"/>
        internal bool IsBeingWritten { get; init; }
    }

    public sealed record Page(
        DirectoryId Directory,
        OpId Op,
        DirectoryRecord Self,
        ImmutableArray<DirectoryEntry> Entries,
        bool More
    ) : IReply
    {
        public DirectoryCounts Counts { get; init; }

        /// <summary>Of the whole tree, as far as the directory has heard.</summary>
        public TreeCounts Tree { get; init; }
    }

    // events: append fields, never change their meaning

    /// <summary>
    /// Represents a permanently stored change to a directory. Each event record provides everything needed to process
    /// it.
    /// </summary>
    public interface IEvent
    {
        Stamp Stamp { get; }

        /// <summary>The directory after the event. Never fails on an event that the rules decided.</summary>
        DirectoryState ApplyTo(DirectoryState directory);

        /// <summary>What the event changes. The rows of the indexes follow from it.</summary>
        /// <param name="before">The directory before the event.</param>
        Touched TouchedIn(DirectoryState before);

        /// <summary>What a repetition of the operation is answered; null: it is judged afresh.</summary>
        IRememberedReply? ReplyOf(DirectoryId directory);
    }

    /// <summary>A repetition of the operation changes nothing and is answered <see cref="Done"/>.</summary>
    public interface IDoneEvent : IEvent
    {
        IRememberedReply? IEvent.ReplyOf(DirectoryId directory) => new Done(directory, Stamp.Op);
    }

    /// <summary>A repetition of the operation is judged afresh, and that is harmless.</summary>
    public interface IRepeatableEvent : IEvent
    {
        IRememberedReply? IEvent.ReplyOf(DirectoryId directory) => null;
    }

    /// <summary>
    /// Records the operation and time of an event, and the operation number below which the client's replies may be
    /// discarded.
    /// </summary>
    public readonly record struct Stamp(OpId Op, ulong AnsweredBelow, Instant At);

    // signals: never leave the process

    /// <summary>Time passes: expire opens, repeat orders.</summary>
    public sealed record Tick;

    /// <summary>Time passes: tell what is owed about totals.</summary>
    public sealed record TotalsTick;

    /// <summary>Answer what is pending, then stop: hand-off and passivation.</summary>
    public sealed record Stop;
}
