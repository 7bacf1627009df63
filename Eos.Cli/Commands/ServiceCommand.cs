using System.CommandLine;
using Eos.Cli;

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
        };
}
