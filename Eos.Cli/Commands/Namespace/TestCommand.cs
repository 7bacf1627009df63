using System.CommandLine;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>test</c> command, a single-client namespace benchmark that runs in the <c>test</c> subdirectory of the
/// working directory.
/// </summary>
internal static class TestCommand
{
    /// <summary>The number of test directories, which is the same as in CERN EOS.</summary>
    private const int DirectoryCount = 10;

    public static Command Build(Session session)
    {
        var command = new Command(
            "test",
            "Benchmark the namespace in the `test` subdirectory of the working directory."
        );
        command.Add(Verb(session, "mkdir", "Create ten test directories with N subdirectories each.", MakeAsync));
        command.Add(Verb(session, "rmdir", "Remove the directories created by `test mkdir`.", RemoveAsync));
        command.Add(
            Verb(session, "ls", "List the ten test directories N times.", (s, path, n, cancel) =>
                ListAsync(s, path, n, detailed: false, cancel)
            )
        );
        command.Add(
            Verb(session, "lsla", "List the ten test directories N times in long format.", (s, path, n, cancel) =>
                ListAsync(s, path, n, detailed: true, cancel)
            )
        );
        return command;
    }

    private static Command Verb(
        Session session,
        string arg,
        string description,
        Func<Session, string, int, CancellationToken, Task> one
    )
    {
        var count = new Argument<int>("N");
        var command = new Command(arg, description) { count };
        var printing = Printing.OptionsOf(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var n = parsed.GetValue(count);
                var form = printing.Form(parsed, session);
                if (n is < 1 or > 1_000_000)
                    throw new EosException(Errno.Invalid, "test: N must be between 1 and 1000000");
                var top = session.Path("test");
                if (arg == "mkdir")
                    await session.Client.MakeDirectoryAsync(top, parents: true, cancel: cancel);
                var started = TimeProvider.System.GetTimestamp();
                await Parallel.ForAsync(
                    0,
                    DirectoryCount,
                    new ParallelOptions { MaxDegreeOfParallelism = DirectoryCount, CancellationToken = cancel },
                    async (i, token) =>
                        await one(
                            session,
                            RemotePath.Join(top, i.ToString("d2", CultureInfo.InvariantCulture)),
                            n,
                            token
                        )
                );
                if (arg == "rmdir")
                    await session.Client.RemoveDirectoryAsync(top, cancel);
                var seconds = TimeProvider.System.GetElapsedTime(started).TotalSeconds;
                var rate = DirectoryCount * n / Math.Max(seconds, 1e-6);
                var row = new Pairs()
                    .Add("test", arg)
                    .Add("operations", DirectoryCount * n)
                    .Add("seconds", seconds)
                    .Add("rate", rate);
                if (!Printing.Rows(session, form, [row]))
                    session.Out.WriteLine(
                        string.Create(
                            CultureInfo.InvariantCulture,
                            $"test {arg}: {DirectoryCount} x {n} in {seconds:0.00} s, {rate:0} a second"
                        )
                    );
                return 0;
            }
        );
        return command;
    }

    private static async Task MakeAsync(Session session, string path, int n, CancellationToken cancel)
    {
        await session.Client.MakeDirectoryAsync(path, cancel: cancel);
        for (var i = 0; i < n; i++)
            await session.Client.MakeDirectoryAsync(Child(path, i), cancel: cancel);
    }

    private static async Task RemoveAsync(Session session, string path, int n, CancellationToken cancel)
    {
        for (var i = 0; i < n; i++)
            await session.Client.RemoveDirectoryAsync(Child(path, i), cancel);
        await session.Client.RemoveDirectoryAsync(path, cancel);
    }

    private static async Task ListAsync(Session session, string path, int n, bool detailed, CancellationToken cancel)
    {
        for (var i = 0; i < n; i++)
            await foreach (var entry in session.Client.ListAsync(path, detailed, cancel))
                GC.KeepAlive(entry);
    }

    private static string Child(string path, int i) =>
        RemotePath.Join(path, i.ToString("d5", CultureInfo.InvariantCulture));
}
