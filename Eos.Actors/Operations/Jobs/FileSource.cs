using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Where the files of a service come from. A source is read in pages, so no list of all files is held.
/// </summary>
internal abstract record FileSource
{
    /// <summary>Files that lack copies since they were written or lost a stripe.</summary>
    public static readonly FileSource Incomplete = new Rows(NamespaceIndex.Incomplete, null);

    /// <summary>Files with more or fewer places than their layouts, those nearest to loss first.</summary>
    public static readonly FileSource Degraded = new Rows(NamespaceIndex.Degraded, null);

    /// <summary>Files that were stored with too many copies on one node.</summary>
    public static readonly FileSource Crowded = new Rows(NamespaceIndex.Crowded, null);

    public static FileSource OnFilesystem(FsId fs) => new Rows(NamespaceIndex.Replicas, fs);

    /// <summary>An index whose keys end with a file, and whose values are its directory.</summary>
    public sealed record Rows(string Index, FsId? Fs) : FileSource;

    /// <summary>Files of which a copy was found bad.</summary>
    public sealed record Findings : FileSource;

    /// <summary>Copies on the disk of a filesystem that have no row in its index.</summary>
    public sealed record Unindexed(FsId Fs) : FileSource;

    /// <summary>Those of them that were found earlier.</summary>
    public sealed record Strays : FileSource;

    /// <summary>Jobs that were asked of a service.</summary>
    public sealed record Queue(string Service) : FileSource;

    /// <summary>All files, directory by directory. Directories that sleep are not woken.</summary>
    /// <param name="Attribute">
    /// Only directories that have an attribute which begins with one of these words, each followed by its files.
    /// Empty: all files.
    /// </param>
    public sealed record Walk(string Attribute = "") : FileSource;

    /// <summary>Files and directories whose names are those of unfinished uploads. No directory is woken.</summary>
    public sealed record Unfinished : FileSource;

    /// <summary>One item, for work that is about no file.</summary>
    public sealed record Once : FileSource;
}
