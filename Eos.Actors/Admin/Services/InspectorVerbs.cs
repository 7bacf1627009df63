using System.Collections.Immutable;
using System.Globalization;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>inspector</c>, which shows the counts of the last or current scan. Counters are named
/// <c>SECTION/ROW/KEY</c>.
/// </summary>
internal static class InspectorVerbs
{
    public const string Service = "inspector",
        Source = "scan",
        KilobyteDays = "kbdays";

    private const double KilobyteDaysPerTerabyteYear = 1e9 * 365;

    private static readonly string[] Currencies = ["EOS", "CHF", "EUR", "USD", "AUD", "YEN"];

    public static readonly AdminVerb[] All =
    [
        new("inspector", "", AdminRight.Administrator, f => Run(facts => new ReadOperation(f, facts))),
    ];

    private static IEnumerable<AdminRecord> Records(AdminFacts f, string space, Dictionary<string, long> counts)
    {
        var start = AdminRecord.Empty.Add("key", f.Has("current") ? "current" : "last");
        var rows = counts
            .Select(count => (Name: count.Key.Split('/'), count.Value))
            .GroupBy(count => (Section: count.Name[0], Row: count.Name[1]), count => (Key: count.Name[2], count.Value));
        return rows.OrderBy(row => row.Key.Section, StringComparer.Ordinal)
            .ThenBy(row => row.Key.Row.Length)
            .ThenBy(row => row.Key.Row, StringComparer.Ordinal)
            .SelectMany(row => RecordsOf(row.Key.Section, row.Key.Row, row.ToDictionary()));

        IEnumerable<AdminRecord> RecordsOf(string section, string row, Dictionary<string, long> sums) =>
            section.Split(':') switch
            {
                ["summary"] => Shown("layouts", With(start.Add("tag", section), sums)),
                ["layout"] => Shown("layouts", With(Describe(start, row), sums)),
                [var kind, var medium] =>
                [
                    .. Shown("usage", Owner(kind, row, $"bytes::{medium}").Add("bytes", (ulong)sums["bytes"])),
                    .. Shown("cost", Cost(Owner(kind, row, $"cost::{medium}"), medium, sums[KilobyteDays])),
                ],
                _ => Shown(
                    section,
                    [
                        .. sums.Select(sum =>
                            start.Add("tag", $"{section}::{sum.Key}").Add("bin", row).Add("value", (ulong)sum.Value)
                        ),
                    ]
                ),
            };

        // If no option selects a section, all sections are shown.
        AdminRecord[] Shown(string part, params AdminRecord[] records) =>
            f.Has(part) || f.Has("all") || !f.Request.Options.Keys.Except(["current", "last", "space"]).Any()
                ? records
                : [];

        AdminRecord Owner(string kind, string id, string what)
        {
            var isUser = kind == "user";
            var name = id;
            if (Digits.TryParse(id, out uint number))
                name = isUser ? f.Users.User(number) : f.Users.Group(number);
            return start.Add("tag", $"{kind}::{what}").Add($"{kind}name", name).Add(isUser ? "uid" : "gid", id);
        }

        AdminRecord Cost(AdminRecord owner, string medium, long kilobyteDays)
        {
            var price = SpaceKeys.NumberOf(f.View.Configuration, space, $"inspector.price.{medium}.tbyear");
            var currency = Currencies[(int)SpaceKeys.NumberOf(f.View.Configuration, space, "inspector.price.currency")];
            var years = kilobyteDays / KilobyteDaysPerTerabyteYear;
            return owner.Add("cost", years * price).Add("price", price).Add("currency", currency).Add("tbyears", years);
        }
    }

    private static AdminRecord With(AdminRecord record, Dictionary<string, long> sums) =>
        sums.OrderBy(sum => sum.Key, StringComparer.Ordinal)
            .Aggregate(record, (some, sum) => some.Add(sum.Key, (ulong)sum.Value));

    private static AdminRecord Describe(AdminRecord record, string hex)
    {
        var layout = new LayoutId(uint.Parse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture));
        return record
            .Add("layout", hex)
            .Add("type", layout.TypeName)
            .Add("nominal_stripes", (ulong)layout.Stripes)
            .Add("checksum", layout.Checksum.Name());
    }

    private sealed class ReadOperation(AdminFacts admin, OperationFacts facts)
        : Operation(admin.Request.Head, admin.Who, facts)
    {
        protected override async Task<IFinal> RunAsync()
        {
            var space = admin.Has("space") ? admin.Option("space") : LayoutPolicy.DefaultSpace;
            if (!SpaceVerbs.Exists(admin, space))
                return Refuse(Errno.NoEntry, $"there is no space '{space}'");

            var rows = await Context.ReadRowsAsync(ServiceRows.Passes, ServiceRows.Key(Service, Source), default, 1);
            if (rows is not { Rows: [var row] })
                return Refuse(
                    Errno.NoData,
                    $"nothing has been scanned yet; enable the inspector with 'space config {space} space.inspector=on'"
                );

            var pass = ServiceRows.Decode<PassRecord>(row);
            var records = Records(admin, space, admin.Has("current") ? pass.Counts : pass.LastCounts)
                .ToImmutableArray();
            var ended =
                pass.Ended == 0
                    ? "none"
                    : InstanceRows.Date(Instant.Epoch + TimeSpan.FromSeconds(pass.Ended), "yyyy-MM-dd HH:mm:ss");
            var head =
                $"# last scan: {ended}{(pass.Cursor is null ? "" : $"; the current one has seen {pass.Seen} files")}";
            var lines = records.Select(record =>
                string.Join(' ', record.Pairs.Skip(1).Select(pair => $"{pair.Key}={pair.Value}"))
            );
            return AdminOperation.Part(admin, Facts, records, [head, .. lines]);
        }
    }
}
