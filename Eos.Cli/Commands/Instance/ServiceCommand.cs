using System.CommandLine;
using System.Globalization;
using Eos.Cli;
using Eos.Cli.Render;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>The <c>service</c> command, which manages the background services.</summary>
internal static class ServiceCommand
{
    public static Command Build(Session session) =>
        new("service", "Manage background services such as repair, drain and the balancers.")
        {
            Reports.Verb(
                session,
                "service",
                "ls",
                "List the services with their queue length, rate, seconds remaining and last error."
            ),
            Reports.Verb(
                session,
                "service",
                "status",
                "Show the settings, running jobs and recent errors of a service.",
                [new Argument<string>("service")]
            ),
            Reports.Verb(
                session,
                "service",
                "config",
                "Enable, disable or throttle a service.",
                [new Argument<string>("service"), new Argument<string>("key=value")]
            ),
            Reports.Verb(
                session,
                "service",
                "queue",
                "List the manually requested jobs of the converter, clone, fsck or repair service.",
                [
                    new Argument<string>("service"),
                    new Argument<string>("fxid")
                    {
                        Arity = ArgumentArity.ZeroOrOne,
                        Description = "List only the jobs for this hexadecimal file id.",
                    },
                ]
            ),
            Reports.Verb(
                session,
                "service",
                "clear",
                "Cancel the manually requested jobs of a service, including running ones.",
                [new Argument<string>("service")]
            ),
            Reports.Verb(session, "service", "release", "Resume automatic deletion after a restore or a clock jump."),
        };

    /// <summary>Waits until the queue of a service has no job for the file.</summary>
    /// <exception cref="EosException">The job failed.</exception>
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
