using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>convert</c>, which rewrites files with another layout, space or group.</summary>
internal static class ConvertVerbs
{
    private const string Service = RunnerProtocol.Converter;

    public static readonly AdminVerb[] All =
    [
        new("convert", "file", AdminRight.Root, Submit),
        new("convert", "config", AdminRight.Root, Configure),
    ];

    /// <summary>Handles <c>convert file PATH [LAYOUT [SPACE [PLACEMENT [CHECKSUM]]]]</c>.</summary>
    private static AdminVerdict Submit(AdminFacts f)
    {
        if (!ServiceKeys.IsOn(f.Instance, "converter.status"))
            return Refuse(Errno.Invalid, "converter not running: run 'convert config set status=on'");

        var place = f.Word(2);
        if (
            place.Length > 0
            && !f.View.Filesystems.Values.Any(fs =>
                fs.Report.Identity.Space == place || fs.Report.Identity.Group == place
            )
        )
            return Refuse(Errno.NoEntry, $"no space or group '{place}' has a filesystem");
        return Run(facts => new SubmitOperation(f, Service, f.Word(0), file => Describe(f, file), facts));
    }

    private static (string Text, Refusal? Refusal) Describe(AdminFacts f, FileRecord file)
    {
        var now = file.Content.Layout;
        if (file.Content.Locations.IsEmpty)
            return ("", new Refusal(Errno.NoDevice, "the file has no data on disk to convert"));
        if (f.Word(4) is { Length: > 0 } name)
        {
            if (!ChecksumNames.TryParse(name, out var type) || !ChecksumStream.Knows(type))
                return ("", new Refusal(Errno.Invalid, $"unknown checksum '{name}'"));
            now = now.With(type);
        }

        var home = file
            .Content.Locations.Select(fs => f.View.Filesystems.GetValueOrDefault(fs)?.Report.Identity.Space)
            .FirstOrDefault(space => space is not null);
        var (conversion, refusal) = Conversion.Parse(
            f.Word(1) is { Length: > 0 } layout ? layout : now.ToString(),
            f.Word(2) is { Length: > 0 } place ? place : home ?? "",
            f.Word(3),
            now
        );
        return (conversion?.TextFor(file.Id) ?? "", refusal);
    }

    private static AdminVerdict Configure(AdminFacts f) =>
        f.Request.Arguments switch
        {
            ["list"] => ServiceVerbs.Read(f, Service, status => List(f, status)),
            ["set", var setting] => ServiceVerbs.Configure(Service, setting),
            _ => Refuse(Errno.Invalid, "convert config takes 'list' or 'set KEY=VALUE'"),
        };

    private static AdminVerdict List(AdminFacts f, ServiceStatus status)
    {
        string[] keys = ["status", "max-thread-pool-size", "max-queue-size"];
        var values = keys.ToDictionary(key => key, key => ServiceKeys.Text(f.Instance, $"{Service}.{key}"));
        var record = keys.Aggregate(AdminRecord.Empty, (some, key) => some.Add(key, values[key]));
        return Rows(
            [record.Add("running", status.Running).Add("pending", status.Queued).Add("failed", status.Failed)],
            [
                $"Configuration: {string.Join(' ', keys.Select(key => $"{key}={values[key]}"))}",
                $"Threadpool   : pool=converter min=0 max={values[keys[1]]} size={status.Running} queue_sz={status.Queued}",
                $"Running jobs : {status.Running}",
                $"Pending jobs : {status.Queued}",
                $"Failed jobs  : {status.Failed}",
            ]
        );
    }
}
