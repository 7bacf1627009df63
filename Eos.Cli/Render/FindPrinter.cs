using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Render;

/// <summary>The kind of line that <c>find</c> prints for each entry.</summary>
internal enum FindFormat
{
    Path = 0,
    Format = 1,
    ChildCount = 2,
    TreeCount = 3,
    FileInfo = 4,
    Du = 5,
}

/// <summary>The output options of <c>find</c>.</summary>
internal sealed record FindStyle
{
    private static readonly string[] FilesystemKeys = ["online", "partition", "hosts"];

    public FindFormat OutputFormat { get; init; }
    public ImmutableArray<string> Keys { get; init; } = [];
    public bool Url { get; init; }

    public bool DirectoriesOnly => OutputFormat is FindFormat.ChildCount or FindFormat.TreeCount;
    public bool NeedsViews => OutputFormat == FindFormat.FileInfo || Keys.Any(FilesystemKeys.Contains);

    /// <summary>Checks whether the output needs the metadata of each entry rather than only its path.</summary>
    public bool NeedsRecords(Form form) => OutputFormat != FindFormat.Path || !Keys.IsEmpty || form != Form.Human;
}

/// <summary>Prints the results of <c>find</c> as they arrive.</summary>
internal abstract class FindPrinter(TextWriter output)
{
    protected TextWriter Output => output;

    public static FindPrinter Create(
        TextWriter output,
        Form form,
        FindStyle style,
        ImmutableArray<FsView> views,
        string endpoint
    ) =>
        (style.OutputFormat, form) switch
        {
            (FindFormat.FileInfo, Form.Json) => new JsonFileInfoPrinter(output, views),
            (FindFormat.FileInfo, _) => new FileInfoPrinter(output, views),
            (_, Form.Json) => new EnvelopePrinter(output, new FindFields(style, views, endpoint)),
            _ => new LinePrinter(output, form, new FindFields(style, views, endpoint)),
        };

    public abstract void Print(TreeRow row);

    /// <summary>Completes the output after the last result.</summary>
    /// <param name="code">The exit code.</param>
    public virtual void End(int code) { }

    private static IFinal InfoOf(TreeRow row, ImmutableArray<FsView> views) =>
        row.File is { } file
            ? new FileInformation(
                default,
                row.Path,
                row.Parent,
                file,
                [.. file.Content.Locations.SelectMany(l => views.Where(v => v.Id == l))]
            )
            {
                Unlinked = row.Unlinked,
                Absent = [.. file.Content.Locations.Where(fs => !views.Any(view => view.Id == fs && view.Serves))],
            }
            : new DirectoryInformation(
                default,
                row.Path,
                row.Directory!,
                row.Counts.Files,
                row.Counts.Directories,
                row.Counts.Bytes
            )
            {
                Tree = row.Tree,
            };

    private sealed class LinePrinter(TextWriter output, Form form, FindFields fields) : FindPrinter(output)
    {
        public override void Print(TreeRow row) =>
            Output.WriteLine(form == Form.Monitoring ? fields.Pairs(row).Line() : fields.Line(row));
    }

    /// <summary>Streams EOS's JSON envelope row by row, because the results may not fit in memory.</summary>
    private sealed class EnvelopePrinter(TextWriter output, FindFields fields) : FindPrinter(output)
    {
        private string _separator = "{\n\"result\": [\n";

        public override void Print(TreeRow row)
        {
            Output.Write(_separator + Pairs.JsonText(fields.Pairs(row).WriteTo));
            _separator = ",\n";
        }

        public override void End(int code) =>
            Output.WriteLine(
                $"{(_separator[0] == ',' ? "" : _separator)}\n],\n\"errormsg\": \"\",\n\"retc\": \"{code.ToString(CultureInfo.InvariantCulture)}\"\n}}"
            );
    }

    private sealed class FileInfoPrinter(TextWriter output, ImmutableArray<FsView> views) : FindPrinter(output)
    {
        public override void Print(TreeRow row) =>
            Output.WriteLine(
                InfoOf(row, views) switch
                {
                    FileInformation file => FileInfoText.Monitoring(file, seen: null),
                    var directory => DirectoryInfoText.Monitoring((DirectoryInformation)directory),
                }
            );
    }

    private sealed class JsonFileInfoPrinter(TextWriter output, ImmutableArray<FsView> views) : FindPrinter(output)
    {
        private string _separator = "[\n";

        public override void Print(TreeRow row)
        {
            Output.Write(
                _separator
                    + (
                        InfoOf(row, views) switch
                        {
                            FileInformation file => FileInfoJson.Write(file),
                            var directory => FileInfoJson.Write((DirectoryInformation)directory, null),
                        }
                    )
            );
            _separator = ",\n";
        }

        public override void End(int code) => Output.WriteLine(_separator[0] == ',' ? "\n]" : "[]");
    }
}
