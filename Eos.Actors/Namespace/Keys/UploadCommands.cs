using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Defines a directory's messages for S3 multipart uploads. See <see cref="UploadRules"/>.</summary>
internal static partial class UploadCommands
{
    /// <summary>Creates the record of an upload. The reply is <see cref="Done"/>.</summary>
    [Message("dir.begin-upload")]
    public sealed partial record BeginUpload(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] FileId File,
        [Field(5)] ImmutableSortedDictionary<string, string> Attributes
    ) : IFileCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForNewEntries;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => UploadRules.Begin(directory, this, facts);
    }

    /// <summary>Reads the record and the parts from a number on. The reply is <see cref="UploadPage"/>.</summary>
    [Message("dir.read-upload")]
    public sealed partial record ReadUpload(
        DirectoryId Directory,
        OpId Op,
        [Field(3)] string Upload,
        [Field(4, Is32Bit = true)] int First,
        [Field(5, Is32Bit = true)] int Limit
    ) : IQuery
    {
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

        IReply IQuery.Answer(DirectoryState directory) => UploadRules.ReadPage(directory, this);
    }

    /// <param name="Record">The upload's record, or null if the directory has none.</param>
    [Message("dir.upload-page")]
    public sealed partial record UploadPage(
        DirectoryId Directory,
        OpId Op,
        [Field(3)] DirectoryRecord Self,
        [Field(4)] FileRecord? Record,
        [Field(5)] ImmutableArray<PartRow> Parts,
        [Field(6)] bool More
    ) : IReply;
}
