using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>s3 bucket add|ls</c> and <c>s3 public on|off|ls|status</c>.</summary>
internal static class BucketVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("s3", "bucket", AdminRight.Everybody, DecideBucket),
        new("s3", "public", AdminRight.Root, DecidePublic),
    ];

    private static AdminVerdict DecideBucket(AdminFacts f) =>
        f.Word(0) switch
        {
            _ when f.Who.Caller.Token is not null || f.Who.Link is not null => Refuse(
                Errno.NotPermitted,
                "a token does not allow listing or creating buckets"
            ),
            "add" => Add(f),
            "ls" => Run(facts => new ListBucketsOperation(f, facts)),
            var other => Refuse(Errno.Invalid, $"unknown subcommand 's3 bucket {other}'; use add or ls"),
        };

    private static AdminVerdict Add(AdminFacts f)
    {
        if (!BucketNames.IsValid(f.Word(1)))
            return Refuse(Errno.Invalid, BucketNames.Rule);
        if (f.Users.Accounts.Team(f.Option("team")) is not { IsRemoved: false } team)
            return Refuse(Errno.NoEntry, $"no such team: '{f.Option("team")}'; 'eos team ls' lists the teams");
        return f.Who.IsRoot || f.Who.Caller.IsIn(team.Gid)
            ? Run(facts => new AddTeamBucketOperation(f, team, facts))
            : Refuse(Errno.NotPermitted, $"only root and the members of {team.Name} can create its buckets");
    }

    private static AdminVerdict DecidePublic(AdminFacts f) =>
        f.Word(0) switch
        {
            "on" or "ls" => Run(facts => new PublicBucketsOperation(f, facts)),
            "off" => Change(
                _ => Revision.None.And(VidBook.Section, VidBook.PublicBucketsKey, null),
                "success: public buckets are served only while 'eos vid anonymous' is on"
            ),
            "status" => Status(f.Instance),
            var other => Refuse(Errno.Invalid, $"unknown subcommand 's3 public {other}'; use on, off, ls or status"),
        };

    private static AdminVerdict Status(InstanceState instance)
    {
        var vid = VidBook.Parse(instance.Section(VidBook.Section));
        return Rows([
            AdminRecord
                .Empty.Add("public", vid.AllowsPublicBuckets ? "on" : "off")
                .Add("anonymous", vid.RefusesAnonymous ? "off" : "on"),
        ]);
    }
}
