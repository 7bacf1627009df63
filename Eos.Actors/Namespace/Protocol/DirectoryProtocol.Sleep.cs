using Eos.Kernel;

namespace Eos.Namespace;

// How a walk over many directories reads them without waking them.
public static partial class DirectoryProtocol
{
    /// <summary>Can be answered from what is stored. An earlier version may wake the directory for it.</summary>
    internal interface ISleepQuery : IQuery
    {
        /// <summary>It goes to the <see cref="SleepReader"/>.</summary>
        bool InSleep { get; }

        /// <summary>The same question to the directory itself.</summary>
        IQuery Waking { get; }
    }

    /// <summary>
    /// As <see cref="ReadPage"/>, but one that sleeps is read where it is stored and sleeps on. Answered
    /// <see cref="Page"/>, <see cref="Unborn"/> or <see cref="Gone"/> by what is stored when it is read, which is all
    /// that anybody was ever told.
    /// </summary>
    public sealed record Peek(DirectoryId Directory, OpId Op, string After, uint Limit) : IQuery, ISleepQuery
    {
        public ReadPage Question => new(Directory, Op, After, Limit);

        bool ISleepQuery.InSleep => true;

        IQuery ISleepQuery.Waking => Question;

        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) =>
            LookupRules.HeldNamesOnPage(directory, Question);

        IReply IQuery.Answer(DirectoryState directory) => LookupRules.ReadPage(directory, Question);
    }
}
