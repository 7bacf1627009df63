using System.Globalization;
using Eos.Instance;
using Eos.Kernel;
using Eos.Traffic;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Traffic.TrafficProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>io shaping</c>: rates, limits and reservations of users, groups and applications.</summary>
internal static class ShapingVerbs
{
    private const string Noun = "io";
    private const uint MaxWindowSeconds = 300;

    /// <summary>The min limit, in bytes per second. Below it, a connection would time out during one block.</summary>
    private const ulong MinLimit = 20_000;

    private static readonly (string Option, string Kind)[] Kinds =
    [
        ("apps", TrafficKey.App),
        ("users", TrafficKey.User),
        ("groups", TrafficKey.Group),
        ("fs", TrafficKey.Filesystem),
        ("nodes", TrafficKey.All.Kind),
    ];

    public static readonly AdminVerb[] All =
    [
        new(Noun, "shaping enable", AdminRight.Root, _ => Switch("on", "enabled")),
        new(Noun, "shaping disable", AdminRight.Root, _ => Switch("off", "disabled")),
        new(Noun, "shaping ls", AdminRight.Administrator, Rates),
        new(Noun, "shaping policy ls", AdminRight.Administrator, Policies),
        new(Noun, "shaping policy set", AdminRight.Root, f => WithKey(f, key => Set(f, key))),
        new(Noun, "shaping policy rm", AdminRight.Root, f => WithKey(f, Remove)),
        new(Noun, "shaping pressure ls", AdminRight.Administrator, _ => WithPressure([])),
        new(Noun, "shaping config ls", AdminRight.Administrator, f => Rows([Configuration(f, AdminRecord.Empty)])),
        new(Noun, "shaping config set", AdminRight.Root, Configure),
    ];

    private static AdminVerdict Switch(string value, string arg) =>
        Change(_ => Revision.Set(IoConfiguration.Section, IoConfiguration.Shaping, value), $"success: {arg} shaping");

    private static AdminRecord Configuration(AdminFacts f, AdminRecord start)
    {
        var configuration = IoConfiguration.Of(f.Instance);
        return start
            .Add("enabled", configuration.IsOn(IoConfiguration.Shaping) ? "true" : "false")
            .Add("policies", (ulong)configuration.Policies.Count)
            .Add("limits_enabled", configuration.IsOn(IoConfiguration.Limits) ? "true" : "false")
            .Add("reservations_enabled", configuration.IsOn(IoConfiguration.Reservations) ? "true" : "false")
            .Add("controller_min_limit_bytes_per_sec", (ulong)configuration.Thresholds.MinRate)
            .Add("io_pressure_threshold", configuration.Thresholds.MinPressure);
    }

    private static AdminVerdict Configure(AdminFacts f)
    {
        if (f.Request.Options.IsEmpty)
            return Refuse(Errno.Invalid, "nothing to set; see `io shaping config set --help`");

        var revision = Revision.None;
        foreach (var (option, given) in f.Request.Options)
        {
            if (UnsupportedReason(option) is { } why)
                return Refuse(Errno.NotSupported, $"--{option} is not available: {why}");

            var (value, wanted) = ParseSetting(option, given);
            if (value is null)
                return Refuse(Errno.Invalid, $"--{option}: {PlainText.Quoted(given)} is not {wanted}");
            revision = revision.And(IoConfiguration.Section, $"{IoConfiguration.Shaping}.{option}", value);
        }

        return Change(_ => revision, "success: changed the shaping configuration");
    }

    private static string? UnsupportedReason(string option) =>
        option switch
        {
            "limits" or "reservations" or "controller-min-limit" or "io-pressure-threshold" => null,
            "detail" or "detail-auto" => "rates are always counted per filesystem as well",
            "system-window" => "set the window with `io shaping ls --window`",
            "active-node-rate-threshold" => "a node is considered active as soon as it has a transfer",
            "max-delay" => "a transfer is always delayed by at most 20 s",
            "gc-idle" => "nodes remove idle clients automatically",
            _ => "each node always measures and adjusts rates once per second",
        };

    /// <summary>Returns the value to store (null if invalid) and a description of the valid values.</summary>
    private static (string? Value, string Wanted) ParseSetting(string option, string given) =>
        option switch
        {
            "controller-min-limit" => (
                ByteCount.Parse(given) is >= MinLimit and var rate ? $"{rate}" : null,
                $"a rate of at least {MinLimit} bytes per second"
            ),
            "io-pressure-threshold" => (ValueRule.ParseDecimal(given) <= 1 ? given : null, "a number from 0 to 1"),
            _ => (
                given switch
                {
                    "enabled" => "on",
                    "disabled" => "off",
                    _ => null,
                },
                "enabled or disabled"
            ),
        };

    private static AdminVerdict Rates(AdminFacts f)
    {
        var window = f.Has("window") ? f.Option("window") : "60";
        if (!uint.TryParse(window, CultureInfo.InvariantCulture, out var seconds) || seconds is 0 or > MaxWindowSeconds)
            return Refuse(Errno.Invalid, $"'{window}' is not a valid window; use 1 to {MaxWindowSeconds} seconds");
        var kinds = Kinds
            .Where(k => f.Has(k.Option) || f.Has("all"))
            .Select(k => k.Kind)
            .DefaultIfEmpty(TrafficKey.App);
        return Collect([.. kinds], []);

        // Skip the current second, which is incomplete.
        AdminVerdict Collect(string[] left, AdminRecord[] records) =>
            left is [var kind, .. var rest]
                ? IoStatistics.QueryNodes(new Ask(Subject.Interval, kind, seconds, Ago: 1), answers =>
                    Collect(rest, [.. records, .. RecordsOf(kind, answers)])
                )
                : Rows(
                    f.Has("sys") ? [.. records, Configuration(f, AdminRecord.Empty.Add("type", "system"))] : records
                );

        IEnumerable<AdminRecord> RecordsOf(string kind, IEnumerable<Answer> answers) =>
            kind == TrafficKey.All.Kind
                ? answers.SelectMany(answer => answer.Rows.Select(row => RateOf("node", answer.Node, [.. row.Values])))
                : IoStatistics
                    .Sum(answers)
                    .Select(sum => RateOf(kind, IoStatistics.NameOf(f, kind, sum.Key), sum.Value));

        AdminRecord RateOf(string kind, string name, ulong[] counts) =>
            AdminRecord
                .Empty.Add("type", kind)
                .Add("id", name)
                .Add("window_sec", seconds)
                .Add("read_rate_bps", counts[(int)IoCounter.BytesRead] / seconds)
                .Add("write_rate_bps", counts[(int)IoCounter.BytesWritten] / seconds)
                .Add(
                    "read_iops",
                    (counts[(int)IoCounter.ReadCalls] + counts[(int)IoCounter.VectorCalls]) / (double)seconds
                )
                .Add("write_iops", counts[(int)IoCounter.WriteCalls] / (double)seconds);
    }

    private static AdminVerdict Policies(AdminFacts f)
    {
        var kinds = Kinds.Where(kind => f.Has(kind.Option)).Select(kind => kind.Kind).ToList();
        var policies = IoConfiguration
            .Of(f.Instance)
            .Policies.Where(policy => kinds.Count == 0 || kinds.Contains(policy.Key.Kind))
            .OrderBy(policy => IoConfiguration.KeyOf(policy.Key), StringComparer.Ordinal)
            .Select(policy =>
                AdminRecord
                    .Empty.Add("type", policy.Key.Kind)
                    .Add("id", policy.Key.Name)
                    .Add("is_enabled", policy.Value.IsOn ? "true" : "false")
                    .Add("limit_read_bytes_per_sec", policy.Value.ReadLimit)
                    .Add("limit_write_bytes_per_sec", policy.Value.WriteLimit)
                    .Add("reservation_read_bytes_per_sec", policy.Value.ReadReserve)
                    .Add("reservation_write_bytes_per_sec", policy.Value.WriteReserve)
            );
        return f.Has("controller") ? WithPressure(policies) : Rows(policies);
    }

    private static AdminVerdict WithPressure(IEnumerable<AdminRecord> before) =>
        IoStatistics.QueryNodes(new Ask(Subject.Pressure), answers =>
            Rows(
                before.Concat(
                    answers.SelectMany(answer =>
                        answer.Rows.Select(row =>
                            AdminRecord
                                .Empty.Add("app", row.Keys[1])
                                .Add("node", answer.Node)
                                .Add("access", row.Keys[2])
                                .Add("rate_bps", row.Values[0])
                                .Add("pressure", row.Values[1] / 100.0)
                                .Add("limit_of_others_bps", row.Values[2])
                        )
                    )
                )
            )
        );

    private static AdminVerdict WithKey(AdminFacts f, Func<TrafficKey, AdminVerdict> decide)
    {
        if (((string[])[TrafficKey.App, TrafficKey.User, TrafficKey.Group]).Where(f.Has).ToList() is not [var kind])
            return Refuse(Errno.Invalid, "a policy needs exactly one of --app, --uid and --gid");
        var given = f.Option(kind);
        var name =
            kind == TrafficKey.App
                ? (given.Length > 0 && !given.Any(c => char.IsWhiteSpace(c) || char.IsControl(c)) ? given : null)
            : kind == TrafficKey.User ? f.Users.Uid(given)?.ToString(CultureInfo.InvariantCulture)
            : f.Users.Gid(given)?.ToString(CultureInfo.InvariantCulture);
        return name is null
            ? Refuse(Errno.Invalid, $"--{kind}: {PlainText.Quoted(given)} is not a valid or known name")
            : decide(new TrafficKey(kind, name));
    }

    /// <summary>Updates a policy. Values that are not specified stay unchanged.</summary>
    private static AdminVerdict Set(AdminFacts f, TrafficKey key)
    {
        string[] options = ["limit-read", "limit-write", "reservation-read", "reservation-write"];
        var rates = options.Select(option => f.Has(option) ? ByteCount.Parse(f.Option(option)) : null).ToArray();
        if (options.Where((option, i) => f.Has(option) && rates[i] is null).FirstOrDefault() is { } wrong)
            return Refuse(Errno.Invalid, $"--{wrong}: '{f.Option(wrong)}' is not a valid rate in bytes per second");
        if (rates[..2].Any(limit => limit is > 0 and < MinLimit))
            return Refuse(Errno.Invalid, $"a limit must be 0 (unlimited) or at least {MinLimit} bytes per second");
        if (key.Kind != TrafficKey.App && rates[2..].Any(reserve => reserve > 0))
            return Refuse(Errno.Invalid, "only applications can have reservations");
        if (f.Has("enable") && f.Has("disable"))
            return Refuse(Errno.Invalid, "--enable and --disable are mutually exclusive");
        return Change(
            state =>
            {
                var old = IoConfiguration.Of(state).Policies.GetValueOrDefault(key, ShapingPolicy.None);
                var policy = new ShapingPolicy(
                    rates[0] ?? old.ReadLimit,
                    rates[1] ?? old.WriteLimit,
                    rates[2] ?? old.ReadReserve,
                    rates[3] ?? old.WriteReserve,
                    f.Has("enable") || (old.IsOn && !f.Has("disable"))
                );
                return ((bool[])[false, true]).Any(way =>
                    policy.Limit(way) > 0 && policy.Limit(way) < policy.Reserve(way)
                )
                    ? Revision.Refuse(Errno.Invalid, "a limit can't be below the reservation")
                    : Revision.Set(IoConfiguration.Section, IoConfiguration.KeyOf(key), policy.Write());
            },
            IoConfiguration.Of(f.Instance).IsOn(IoConfiguration.Shaping)
                ? $"success: set the policy of {key.Kind} {key.Name}"
                : $"success: set the policy of {key.Kind} {key.Name}; it takes effect after `io shaping enable`"
        );
    }

    private static AdminVerdict Remove(TrafficKey key) =>
        Change(
            state =>
                state[IoConfiguration.Section, IoConfiguration.KeyOf(key)] is null
                    ? Revision.Refuse(Errno.NoEntry, $"{key.Kind} {key.Name} has no policy")
                    : Revision.Remove(IoConfiguration.Section, IoConfiguration.KeyOf(key)),
            $"success: removed the policy of {key.Kind} {key.Name}"
        );
}
