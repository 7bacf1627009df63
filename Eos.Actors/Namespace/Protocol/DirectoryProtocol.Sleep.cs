using Eos.Kernel;

namespace Eos.Namespace;

// Queries that let a tree walk read many directories without activating them.
public static partial class DirectoryProtocol
{
    /// <summary>A query that can be answered from storage, without activating the directory.</summary>
    internal interface ISleepQuery : IQuery
    {
        /// <summary>Whether the query is routed to the <see cref="SleepReader"/>.</summary>
        bool InSleep { get; }

        /// <summary>The equivalent query for the directory actor itself.</summary>
        IQuery Waking { get; }
    }

    /// <summary>
    /// Like <see cref="ReadPage"/>, but reads a passivated directory from storage without activating it. The reply is
    /// <see cref="Page"/>, <see cref="Unborn"/> or <see cref="Gone"/>, and reflects every change acknowledged so far.
    /// </summary>
    [Message("dir.peek")]
    public sealed partial record Peek(DirectoryId Directory, OpId Op, [Field(3)] string After, [Field(4)] uint Limit)
        : IQuery,
            ISleepQuery
    {
        /// <inheritdoc cref="ReadPage.IncludesUploads"/>
        [Field(5)]
        internal bool IncludesUploads { get; init; }

        public ReadPage Question => new(Directory, Op, After, Limit) { IncludesUploads = IncludesUploads };

        bool ISleepQuery.InSleep => true;

        IQuery ISleepQuery.Waking => Question;

        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) =>
            LookupRules.HeldNamesOnPage(directory, Question);

        IReply IQuery.Answer(DirectoryState directory) => LookupRules.ReadPage(directory, Question);
    }
}
