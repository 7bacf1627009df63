using System.CommandLine;
using System.Diagnostics;
using Eos.Gateway;

namespace Eos.Cli.Commands;

/// <summary>
/// `ns check`: compares everything with what is said of it elsewhere. Exit code 1 if anything differs.
/// </summary>
internal static class NsCheckCommand
{
    private const string OfTotals = ": says that its tree has ";
    private const int MostHeld = 100;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(6);

    public static Command Build(Session session)
    {
        var command = new Command(
            "check",
            "Compare all directories, indexes, quota and replicas. Exit code 1 if anything differs; run it again "
                + "to see whether that stays."
        );
        var printing = Printing.OptionsOf(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var form = printing.Form(parsed, session);
                var done = await CheckAsync(
                    session,
                    text =>
                        session.Out.WriteLine(
                            form == Form.Monitoring ? new Pairs().AddQuoted("difference", text).Line() : text
                        ),
                    cancel
                );
                var sums = new Pairs()
                    .Add("files", done.Files)
                    .Add("directories", done.Directories)
                    .Add("differences", done.Faults);
                if (!Printing.Rows(session, form, [sums]))
                    session.Out.WriteLine(
                        $"ns check: {done.Files} files, {done.Directories} directories, {done.Faults} differences"
                    );
                return await WarnOfFilesAsync(session, cancel) && done.Faults == 0 ? 0 : 1;
            }
        );
        return command;
    }

    /// <summary>A namespace without differences may still name files that lack copies.</summary>
    /// <returns>False: files are lost.</returns>
    private static async Task<bool> WarnOfFilesAsync(Session session, CancellationToken cancel)
    {
        var health = (await session.Client.AdministerAsync("health", "", [], null, cancel)).Records;
        foreach (var problem in health.Where(record => record.ValueOf("type") == "files"))
            session.Terminal.Error.WriteLine($"warning: {problem.ValueOf("text")}. {problem.ValueOf("advice")}");
        return health.All(record => record.ValueOf("files.lost") is "" or "0");
    }

    /// <summary>Totals of trees are some seconds late: while only a few of those differ, it looks again.</summary>
    private static async Task<GatewayProtocol.TreeDone> CheckAsync(
        Session session,
        Action<string> print,
        CancellationToken cancel
    )
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(Pause, cancel))
        {
            var held = new List<string>();
            var isFinal = false;
            var done = await session.Client.CheckNamespaceAsync(
                part =>
                {
                    held.AddRange(part.Faults.Select(fault => fault.Text));
                    isFinal |=
                        held.Count > MostHeld || !held.All(text => text.Contains(OfTotals, StringComparison.Ordinal));
                    if (!isFinal)
                        return;
                    held.ForEach(print);
                    held.Clear();
                },
                cancel
            );
            if (held.Count > 0 && clock.Elapsed < Patience)
                continue;
            held.ForEach(print);
            return done;
        }
    }
}
