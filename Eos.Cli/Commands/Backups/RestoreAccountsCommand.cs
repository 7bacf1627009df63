using System.CommandLine;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>The <c>backup restore-accounts</c> command, which begins to rebuild an instance.</summary>
internal static class RestoreAccountsCommand
{
    private const int LinesPerRequest = 500;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    public static Command Build(Session session)
    {
        var file = new Argument<string>("file")
        {
            Description = $"The file {BackupNames.Accounts} from the top of a backup, or - for standard input.",
        };
        var command = new Command(
            "restore-accounts",
            "Load the users, teams, credentials, shares and settings of a backup into a new instance."
        )
        {
            file,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var name = parsed.GetRequiredValue(file);
                using var reader = new StreamReader(name == "-" ? session.Terminal.RawInput : File.OpenRead(name));
                var lines = (await reader.ReadToEndAsync(cancel)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
                if (lines is not [var header, .. var values])
                    throw new EosException(Errno.Invalid, $"{name}: is empty");

                foreach (var part in values.Chunk(LinesPerRequest))
                    await session.Client.AdministerAsync("backup", "load", [header, .. part], null, cancel);
                await SkipUsedIdsAsync(session, cancel);
                var done = await session.Client.AdministerAsync("backup", "load", [header], [new("last", "")], cancel);
                await AwaitSigningKeyAsync(session, done.Lines[0], cancel);
                session.Out.WriteLine(
                    "success: the accounts are restored; now restore the files with 'eos backup restore'"
                );
                return 0;
            }
        );
        return command;
    }

    /// <summary>
    /// S3 version ids and laptops keep the file ids of the lost instance, so new ids begin at the current time in
    /// microseconds, as after a restore of the metadata.
    /// </summary>
    private static async Task SkipUsedIdsAsync(Session session, CancellationToken cancel)
    {
        var first = $"{session.Clock.Now.Nanoseconds / 1000}";
        await session.Client.AdministerAsync("ns", "reserve-ids", [first, first], null, cancel);
    }

    /// <summary>Waits until the running nodes have the key. They refuse transfers that another has signed.</summary>
    private static async Task AwaitSigningKeyAsync(Session session, string id, CancellationToken cancel)
    {
        using var timer = new PeriodicTimer(PollInterval);
        do
        {
            var nodes = (await session.Client.AdministerAsync("key", "status", [], null, cancel)).Records.Skip(1);
            if (nodes.All(node => node.ValueOf("signs") == id || node.ValueOf("state") == "away"))
                return;
        } while (await timer.WaitForNextTickAsync(cancel));
    }
}
