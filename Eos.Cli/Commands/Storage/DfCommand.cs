using System.CommandLine;
using System.Globalization;
using Eos.Api;
using Eos.Cli.Render;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>df</c> command, which shows the capacity and usage of each space.</summary>
internal static class DfCommand
{
    private static readonly Column[] Columns =
    [
        new("Filesystem"),
        new("Size", true),
        new("Used", true),
        new("Avail", true),
        new("Use%", true),
        new("Files", true),
        new("Mounted on"),
    ];

    public static Command Build(Session session)
    {
        var path = new Argument<string?>("path") { Arity = ArgumentArity.ZeroOrOne, Description = "An existing path." };
        var human = Symbols.Flag("-H", "Print human-readable sizes in powers of 1000 (the default).");
        var bytes = Symbols.Flag("-b", "Print sizes in bytes.");
        var command = new Command(
            "df",
            "Show the capacity and usage of each space. Administrators also see what holds the space."
        )
        {
            path,
            human,
            bytes,
        };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            if (parsed.GetValue(path) is { } typed)
                await session.Client.StatAsync(session.Path(typed), cancel);
            var instance = (await session.Client.VersionAsync(cancel)).Instance;
            var mounted = $"/eos/{instance["eos".Length..]}/";
            var rows = (await session.Client.SpacesAsync(cancel)).Rows.Where(s => s.Sums.Filesystems > 0).ToList();
            if (form != Form.Human)
            {
                var tree = ((DirectoryInformation)await session.Client.InfoAsync("/", cancel)).Tree;
                Printing.Rows(session, form, rows.Select(s => Record(s, instance, mounted, tree.Directories + 1)));
                return 0;
            }
            var usage = await ReadUsageAsync(session, cancel);
            var stopped = usage?.Records.Select(record => record.ValueOf("space")).ToList() ?? [];
            string Size(ulong size) =>
                parsed.GetValue(bytes) ? size.ToString(CultureInfo.InvariantCulture) : HumanSize.Format((long)size);
            session.Out.Write(
                Table.Draw(
                    Columns,
                    [
                        .. rows.Select(s =>
                            new[]
                            {
                                s.Name,
                                Size(s.Sums.Capacity),
                                Size(s.Sums.Used),
                                Size(stopped.Contains(s.Name) ? 0 : s.Sums.FreeRw),
                                $"{FsStatusNames.Filled(s.Sums.Used, s.Sums.Capacity).ToString("0", CultureInfo.InvariantCulture)}%",
                                s.Sums.Files.ToString(CultureInfo.InvariantCulture),
                                mounted,
                            }
                        ),
                    ]
                )
            );
            Reports.WriteLines(session.Terminal.Error, usage?.Lines ?? []);
            return 0;
        });
        return command;
    }

    /// <summary>Returns null if the caller is not an administrator, or the node runs an earlier release.</summary>
    private static async Task<Report?> ReadUsageAsync(Session session, CancellationToken cancel)
    {
        try
        {
            return await session.Client.AdministerAsync("space", "usage", [], null, cancel);
        }
        catch (EosException error) when (error.Why != Errno.NoNetwork)
        {
            return null;
        }
    }

    /// <summary>Returns the row for a space: the CERN EOS keys, followed by the space-specific keys.</summary>
    private static Pairs Record(SpaceView space, string instance, string mounted, ulong directories)
    {
        var sums = space.Sums;
        var filled = FsStatusNames.Filled(sums.Used, sums.Capacity);
        return new Pairs { IsRow = true }
            .Add("instance", instance)
            .Add("size", sums.Capacity)
            .Add("used", sums.Used)
            .Add("files", sums.Files)
            .Add("directories", directories)
            .Add("performancecapacityratio", 0.0)
            .Add("usage", (long)filled)
            .Add("spacefactor", 1.0)
            .Add("path", mounted)
            .Add("space", space.Name)
            .Add("avail", sums.FreeRw)
            .Add("use", filled)
            .Add("mount", mounted);
    }
}
