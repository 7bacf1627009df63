using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>A source of files for a service. It is read in pages, so the full list is never in memory.</summary>
internal abstract record FileSource
{
    /// <summary>Files that were written with too few copies, or have lost a stripe.</summary>
    public static readonly FileSource Incomplete = new Rows(NamespaceIndex.Incomplete, null);

    /// <summary>Files with more or fewer copies than their layout requires, most endangered first.</summary>
    public static readonly FileSource Degraded = new Rows(NamespaceIndex.Degraded, null);

    /// <summary>Files that were stored with too many copies on one node.</summary>
    public static readonly FileSource Crowded = new Rows(NamespaceIndex.Crowded, null);

    public static FileSource OnFilesystem(FsId fs) => new Rows(NamespaceIndex.Replicas, fs);

    /// <summary>An index whose keys end with a file id and whose values are the file's directory.</summary>
    public sealed record Rows(string Index, FsId? Fs) : FileSource;

    /// <summary>Files with a copy that was found to be damaged.</summary>
    public sealed record Findings : FileSource;

    /// <summary>Copies on a filesystem's disk that have no row in its index.</summary>
    public sealed record Unindexed(FsId Fs) : FileSource;

    /// <summary>Unindexed copies that were found earlier.</summary>
    public sealed record Strays : FileSource;

    /// <summary>The jobs that are queued for a service.</summary>
    public sealed record Queue(string Service) : FileSource;

    /// <summary>What a walk finds in all directories, without loading them; see <see cref="WalkReader"/>.</summary>
    public sealed record Walk(WalkTarget Target = WalkTarget.Files) : FileSource;

    /// <summary>All files of an instance without indexes; see <see cref="TreeScan"/>.</summary>
    public sealed record Tree : FileSource;

    /// <summary>The files and directories of unfinished uploads, by their index.</summary>
    public sealed record Unfinished : FileSource;

    /// <summary>The directories with lifecycle rules, by their index.</summary>
    public sealed record Lifecycles : FileSource;

    /// <summary>A single item, for work that is not about a file.</summary>
    public sealed record Once : FileSource;
}

/// <summary>The items that a <see cref="FileSource.Walk"/> lists.</summary>
internal enum WalkTarget
{
    Files,

    /// <summary>The directories with LRU or lifecycle rules, each followed by its files.</summary>
    Rules,

    /// <summary>The rows that the indexes of unfinished uploads, lifecycle rules and grantees lack.</summary>
    MissingRows,
}
