using System.ComponentModel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>The codecs of file and directory records, used by messages, events and snapshots.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RecordShapes
{
    public static readonly Shape<Owner> Owner = Api.Owner.Codec;

    public static readonly Shape<Times> Times = Api.Times.Codec;

    public static readonly Shape<Content> Content = Api.Content.Codec;

    public static readonly Shape<FileRecord> File = FileRecord.Codec;

    public static readonly Shape<DirectoryRecord> Directory = DirectoryRecord.Codec;

    public static readonly Shape<DirectoryCounts> Counts = DirectoryCounts.Codec;

    public static readonly Shape<TreeCounts> Tree = TreeCounts.Codec;
}
