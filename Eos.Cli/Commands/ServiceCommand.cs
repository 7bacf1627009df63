using System.CommandLine;
using System.Globalization;
using Eos.Cli;
using Eos.Cli.Render;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>`service …`: what runs by itself.</summary>
internal static class ServiceCommand
{
    public static Command Build(Session session) =>
        new("service", "What runs by itself: repair, drain, balancers and others.")
        {
            Reports.Verb(
                session,
                "service",
                "ls",
                "List the services with queue, rate, seconds left and last failure."
            ),
            Reports.Verb(
                session,
                "service",
                "status",
                "Show the keys, running jobs and last failures of a service.",
                [new Argument<string>("service")]
            ),
            Reports.Verb(
                session,
                "service",
                "config",
                "Switch or pace a service.",
                [new Argument<string>("service"), new Argument<string>("key=value")]
            ),
            Reports.Verb(
                session,
                "service",
                "queue",
                "List the jobs that commands have asked of converter, clone, fsck or repair.",
                [
                    new Argument<string>("service"),
                    new Argument<string>("fxid")
                    {
                        Arity = ArgumentArity.ZeroOrOne,
                        Description = "Only those of this file.",
                    },
                ]
            ),
            Reports.Verb(
                session,
                "service",
                "clear",
                "Remove those jobs; running ones are given up.",
                [new Argument<string>("service")]
            ),
            Reports.Verb(
                session,
                "service",
                "release",
                "Let automatic deletion continue after a restore, or after a clock has jumped."
            ),
        };

    /// <summary>Returns when a file has no job in the queue of a service any more.</summary>
    /// <exception cref="EosException">The job has failed.</exception>
    public static async Task WaitAsync(Session session, string service, string fxid, CancellationToken cancel)
    {
        using var progress = new ProgressLine(session);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (
            !(await session.Client.AdministerAsync("service", "queue", [service, fxid], null, cancel)).Records.IsEmpty
        )
        {
            progress.ShowWaiting($"waiting for {service} to finish fxid:{fxid}");
            await timer.WaitForNextTickAsync(cancel);
        }

        var status = await session.Client.AdministerAsync("service", "status", [service], null, cancel);
        if (
            status.Records.FirstOrDefault(record =>
                record.ValueOf("type") == "failure" && record.ValueOf("fxid") == fxid
            ) is
            { } failure
        )
            throw new EosException(
                (Errno)int.Parse(failure.ValueOf("errc"), CultureInfo.InvariantCulture),
                failure.ValueOf("text")
            );
    }
}
