using System.CommandLine;
using Eos.Cli.Render;

namespace Eos.Cli.Commands;

/// <summary>The <c>find</c> options that select what is printed for each entry.</summary>
internal sealed class FindOutput
{
    /// <summary>The options that add a field to the output, in output order.</summary>
    private static readonly (string Key, string Description)[] Keys =
    [
        ("size", "The size (the tree size for a directory)."),
        ("fid", "The decimal id."),
        ("uid", "The owner."),
        ("gid", "The group."),
        ("fs", "The filesystems that store the file."),
        ("online", "The online filesystems that store the file."),
        ("partition", "The host and path of each filesystem that stores the file."),
        ("hosts", "The hosts that store the file."),
        ("nrep", "The number of replicas."),
        ("nunlink", "The number of replicas pending deletion."),
        ("checksum", "The checksum."),
        ("ctime", "The change time."),
        ("mtime", "The modification time."),
    ];

    private readonly (string Key, Option<bool> Option)[] _keys =
    [
        .. Keys.Select(k =>
            (
                k.Key,
                new Option<bool>("--" + k.Key)
                {
                    Description = "Print " + char.ToLowerInvariant(k.Description[0]) + k.Description[1..],
                }
            )
        ),
    ];

    private readonly Option<string?> _attribute = new("-p")
    {
        Description = "Print the value of this attribute.",
        HelpName = "key",
    };
    private readonly Option<string?> _format = new("--format")
    {
        Description = "Print these fields: type,size,uid,gid,mode,fid,fxid,pid,pxid,…",
        HelpName = "key,…",
    };
    private readonly Option<bool> _count = new("--count") { Description = "Print only the number of matches." };
    private readonly Option<bool> _childCount = new("--childcount")
    {
        Description = "Print the number of files and subdirectories directly in each directory.",
    };
    private readonly Option<bool> _treeCount = new("--treecount")
    {
        Description = "Print the number of files and directories in each directory tree.",
    };
    private readonly Option<bool> _fileInfo = new("--fileinfo")
    {
        Description = "Print all metadata in the format of fileinfo -m, or with -j as one JSON array.",
    };
    private readonly Option<bool> _du = new("--du")
    {
        Description = "Print the size of each match in the format of du.",
    };
    private readonly Option<bool> _url = new("--xurl") { Description = "Print paths as URLs." };
    private readonly Option<bool> _cache = new("--cache") { Description = ArgumentTexts.NoEffect };

    public FindOutput(Command command)
    {
        Option[] all =
        [
            .. _keys.Select(k => k.Option),
            _attribute,
            _format,
            _count,
            _childCount,
            _treeCount,
            _fileInfo,
            _du,
            _url,
            _cache,
        ];
        foreach (var option in all)
            command.Options.Add(option);
    }

    /// <summary>Returns the output style, or null if only a count is requested.</summary>
    public FindStyle? Style(ParseResult parsed)
    {
        if (parsed.GetValue(_count))
            return null;
        return new FindStyle
        {
            OutputFormat =
                parsed.GetValue(_fileInfo) ? FindFormat.FileInfo
                : parsed.GetValue(_du) ? FindFormat.Du
                : parsed.GetValue(_childCount) ? FindFormat.ChildCount
                : parsed.GetValue(_treeCount) ? FindFormat.TreeCount
                : parsed.GetValue(_format) is not null ? FindFormat.Format
                : FindFormat.Path,
            Keys = parsed.GetValue(_format) is { } format
                ? [.. format.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)]
                :
                [
                    .. _keys.Where(k => parsed.GetValue(k.Option)).Select(k => k.Key),
                    .. parsed.GetValue(_attribute) is { } key ? ["attr." + key] : Array.Empty<string>(),
                ],
            Url = parsed.GetValue(_url),
        };
    }
}
