using System.Collections.Immutable;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>service ls|status|config</c>, which manage the background services.</summary>
internal static class ServiceVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("service", "ls", AdminRight.Administrator, f => Read(f, all => Rows(all.Select(RecordOf)))),
        new("service", "status", AdminRight.Administrator, f => Read(f, all => Describe(f, all))),
        new("service", "queue", AdminRight.Administrator, f => Queue(f, clears: false)),
        new("service", "clear", AdminRight.Root, f => Queue(f, clears: true)),
        new("ns", "drain", AdminRight.Root, NsDrain),
        new("ns", "tracker", AdminRight.Administrator, NsTracker),
        new("ns", "tracker clear", AdminRight.Root, f =>
            WithTracked(f, names => Run(facts => new ReleaseOperation(f, names, facts)))
        ),
        new("service", "config", AdminRight.Root, f => Configure(f.Word(0), f.Word(1))),
        new("service", "release", AdminRight.Root, DeletionVerbs.Release),
    ];

    /// <summary>Evaluates a command against the service statuses that the master last stored.</summary>
    public static AdminVerdict Read(AdminFacts f, Func<ImmutableArray<ServiceStatus>, AdminVerdict> decide) =>
        Run(facts => new StatusOperation(f, decide, facts));

    /// <summary>Evaluates a command against the stored status of one service.</summary>
    public static AdminVerdict Read(AdminFacts f, string service, Func<ServiceStatus, AdminVerdict> decide) =>
        Read(f, all =>
            decide(all.FirstOrDefault(status => status.Name == service) ?? new ServiceStatus(service, "off"))
        );

    /// <summary>Applies a setting of the form <c>KEY=VALUE</c> to a service.</summary>
    public static AdminVerdict Configure(string service, string setting)
    {
        if (setting.Split('=', 2) is not [var key, var value])
            return Refuse(Errno.Invalid, $"'{setting}' is not of the form KEY=VALUE");
        if (ServiceKeys.Check(service, key, value) is { } bad)
            return Refuse(bad.Why, bad.Text);
        return Change(now => ServiceKeys.Set(now, service, key, value), $"success: set {key}={value} for {service}");
    }

    public static AdminRecord RecordOf(JobNote note, string type) =>
        AdminRecord
            .Empty.Add("type", type)
            .Add("time", (ulong)note.At)
            .Add("fxid", new FileId(note.File).ToString())
            .Add("source", note.Source)
            .Add("errc", (ulong)note.Why)
            .Add("text", note.Text);

    private static AdminVerdict Queue(AdminFacts f, bool clears) =>
        f.Word(0) is RunnerProtocol.Converter or RunnerProtocol.Clone or RunnerProtocol.Repair or RunnerProtocol.Fsck
            ? Run(facts => new QueueOperation(f, clears, facts))
            : Refuse(Errno.Invalid, $"'{f.Word(0)}' has no queue; use converter, clone, repair or fsck");

    private static AdminVerdict NsDrain(AdminFacts f) =>
        f.Request.Arguments switch
        {
            [] or ["list"] => Say(
                ServiceKeys.KeysOf("drain").Select(key => $"{key}={ServiceKeys.Text(f.Instance, $"drain.{key}")}")
            ),
            ["set", var setting] => Configure("drain", setting),
            _ => Refuse(Errno.Invalid, "ns drain takes 'list' or 'set KEY=VALUE'"),
        };

    private static AdminVerdict NsTracker(AdminFacts f)
    {
        if (f.Word(0) is not ("" or "list"))
            return Refuse(Errno.Invalid, "ns tracker takes list or clear");
        return f.Has("name") ? WithTracked(f, names => List(names.Contains)) : List(_ => true);

        AdminVerdict List(Func<string, bool> isWanted) =>
            Read(f, all =>
                Rows(
                    from status in all
                    where isWanted(status.Name)
                    from note in status.Jobs
                    select RecordOf(note, status.Name)
                )
            );
    }

    /// <summary>Evaluates a command for the services that <c>--name</c> selects.</summary>
    private static AdminVerdict WithTracked(AdminFacts f, Func<string[], AdminVerdict> decide) =>
        f.Option("name") switch
        {
            "drain" => decide(["drain", "groupdrain"]),
            "balance" => decide(["balancer", "groupbalancer", "geobalancer"]),
            "fsck" => decide([RunnerProtocol.Fsck]),
            "convert" => decide([RunnerProtocol.Converter]),
            _ => Refuse(Errno.Invalid, "--name must be drain, balance, fsck or convert"),
        };

    private static AdminRecord RecordOf(ServiceStatus status) =>
        AdminRecord
            .Empty.Add("service", status.Name)
            .Add("state", status.State)
            .Add("queued", status.Queued)
            .Add("running", status.Running)
            .Add("done", status.Done)
            .Add("failed", status.Failed)
            .Add("bytes", status.Bytes)
            .Add("files/s", status.FileRate)
            .Add("MB/s", status.ByteRate / 1e6)
            .Add("timeleft", status.FileRate > 0 ? (ulong)Math.Ceiling(status.Queued / status.FileRate) : 0)
            .Add("lastfailure", status.Failures is [.., var last] ? $"fxid={new FileId(last.File)}: {last.Text}" : "");

    private static AdminVerdict Describe(AdminFacts f, ImmutableArray<ServiceStatus> all)
    {
        if (all.FirstOrDefault(known => known.Name == f.Word(0)) is not { } status)
            return Refuse(Errno.NoEntry, $"there is no service '{f.Word(0)}': see 'service ls'");

        var record = ServiceKeys
            .KeysOf(status.Name)
            .Aggregate(RecordOf(status), (some, key) =>
                some.Add($"cfg.{key}", ServiceKeys.Text(f.Instance, $"{status.Name}.{key}"))
            );
        return Rows(
            [
                record,
                .. status.Jobs.Select(note => RecordOf(note, "job")),
                .. status.Failures.Select(note => RecordOf(note, "failure")),
            ],
            [
                .. record.Pairs.Where(pair => pair.Value.Length > 0).Select(pair => $"{pair.Key, -32} := {pair.Value}"),
                .. status.Jobs.Select(note => LineOf(note, "running")),
                .. status.Failures.Select(note => LineOf(note, "failed ")),
            ]
        );
    }

    private static string LineOf(JobNote note, string what)
    {
        var time = InstanceRows.Date(Instant.Epoch + TimeSpan.FromSeconds(note.At), "yyyy-MM-dd HH:mm:ss");
        return $"{what} {time} fxid={new FileId(note.File)} {note.Source}: {PlainText.OneLine(note.Text)}";
    }

    private sealed class StatusOperation(
        AdminFacts admin,
        Func<ImmutableArray<ServiceStatus>, AdminVerdict> decide,
        OperationFacts facts
    ) : Operation(admin.Request.Head, admin.Who, facts)
    {
        protected override async Task<IFinal> RunAsync() =>
            await ServiceRows.ReadServicesAsync(Context) is { } all
                ? await new AdminOperation(admin.Request, decide(all), Who, Facts).RunAsync(Context)
                : Refuse(Errno.NotSupported, "this instance has no indexes, which the background services require");
    }
}
