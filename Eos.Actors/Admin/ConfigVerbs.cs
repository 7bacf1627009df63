using System.Collections.Immutable;
using System.Globalization;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>config</c>, which manages the instance's configuration as a whole. The active configuration is saved
/// under its name or as a backup before it is replaced, so that no command loses settings.
/// </summary>
internal static class ConfigVerbs
{
    private const string CommentSection = "comment";

    public static readonly AdminVerb[] All =
    [
        new("config", "dump", AdminRight.Root, Dump),
        new("config", "ls", AdminRight.Root, List),
        new("config", "save", AdminRight.Root, Save),
        new("config", "load", AdminRight.Root, Load),
        new("config", "export", AdminRight.Root, Export),
        new("config", "reset", AdminRight.Root, Reset),
        new("config", "changelog", AdminRight.Root, ChangeLog),
    ];

    private static AdminVerdict Dump(AdminFacts f)
    {
        var name = f.Word(0);
        return name.Length == 0 || name == f.Instance.Name
            ? Show(f.Instance.All)
            : WithSavedConfig(name, rows => Show(rows));
    }

    private static AdminVerdict Show(IEnumerable<KeyValuePair<string, string>> values)
    {
        var all = values.ToList();
        return Rows(
            all.Select(v => AdminRecord.Empty.Add("key", v.Key).Add("value", v.Value)),
            all.Select(v => ConfigText.Line(v.Key, v.Value))
        );
    }

    private static AdminVerdict List(AdminFacts f)
    {
        var backups = f.Has("backup");
        var live = f.Instance.Name;
        return Look(InstanceRows.Saved, saved =>
            !backups
                ? Say(saved, ImmutableSortedDictionary<string, string>.Empty)
                : Look(InstanceRows.Backup, old => Say(saved, old))
        );

        AdminVerdict Say(ImmutableSortedDictionary<string, string> saved, ImmutableSortedDictionary<string, string> old)
        {
            var names = saved
                .Keys.Select(k => k[InstanceRows.Saved.Length..])
                .Append(live)
                .Distinct(StringComparer.Ordinal)
                .Order(StringComparer.Ordinal)
                .Select(n => (Name: n, IsLive: n == live))
                .Concat(old.Keys.Select(k => (Name: k[InstanceRows.Backup.Length..], IsLive: false)))
                .ToList();
            return Rows(
                names.Select(n => AdminRecord.Empty.Add("name", n.Name).Add("active", n.IsLive ? "true" : "false")),
                names
                    .Select(n => $"name: {n.Name}{(n.IsLive ? " *" : "")}")
                    .Prepend("Existing Configurations on QuarkDB")
            );
        }
    }

    private static AdminVerdict Save(AdminFacts f)
    {
        var name = f.Word(0);
        var date = InstanceRows.Date(f.Now, "yyyy-MM-dd HH:mm:ss");
        if (!IsName(name))
            return InvalidName(name);
        return Look(InstanceRows.Text + InstanceRows.Saved + name, found =>
        {
            var old = found.GetValueOrDefault(InstanceRows.Text + InstanceRows.Saved + name);
            if (old is not null && !f.Has("force"))
                return Refuse(Errno.Exists, $"configuration '{name}' already exists; use -f to replace it");
            return Change(
                now =>
                {
                    var revision = SaveAs(
                        Revision.None with
                        {
                            Name = name,
                            Note = $"saved config {name}",
                        },
                        now.Name,
                        SavedConfiguration.Write(now),
                        date
                    );
                    if (f.Has("comment"))
                        revision = revision.And(
                            CommentSection,
                            f.Now.Seconds.ToString(CultureInfo.InvariantCulture),
                            $"{date} {f.Who.Name} {f.Option("comment")}"
                        );
                    revision = SaveAs(revision, name, SavedConfiguration.Write(now), date);
                    return old is null ? revision : AddBackup(revision, name, old, f.Now);
                },
                $"success: saved the configuration as '{name}'"
            );
        });
    }

    private static AdminVerdict Load(AdminFacts f)
    {
        var name = f.Word(0);
        var date = InstanceRows.Date(f.Now, "yyyy-MM-dd HH:mm:ss");
        return WithSavedConfig(name, values => Change(
                now =>
                {
                    var revision = MappedSessions.EndWith(SavedConfiguration.Replace(now, values), now, f.Now) with
                    {
                        Name = name,
                        Note = $"loaded config {name}",
                    };
                    return now.Name == name
                        ? AddBackup(revision, name, SavedConfiguration.Write(now), f.Now)
                        : SaveAs(revision, now.Name, SavedConfiguration.Write(now), date);
                },
                $"success: loaded the configuration '{name}'"
            ));
    }

    /// <summary>Stores a configuration file, whose lines are the arguments after the name.</summary>
    private static AdminVerdict Export(AdminFacts f)
    {
        var name = f.Word(0);
        var date = InstanceRows.Date(f.Now, "yyyy-MM-dd HH:mm:ss");
        if (!IsName(name))
            return InvalidName(name);
        var (values, wrong) = ConfigText.ReadLines(f.Request.Arguments.Skip(1));
        if (wrong is not null)
            return Refuse(Errno.Invalid, $"'{wrong}' is not of the form 'section:key => value'");
        return Look(InstanceRows.Text + InstanceRows.Saved + name, found =>
        {
            var old = found.GetValueOrDefault(InstanceRows.Text + InstanceRows.Saved + name);
            if (old is not null && !f.Has("force"))
                return Refuse(Errno.Exists, $"configuration '{name}' already exists; use -f to replace it");
            return Change(
                now =>
                    now.Name == name ? Revision.Refuse(Errno.Busy, $"'{name}' is the configuration in use")
                    : old is null ? Stored(date)
                    : AddBackup(Stored(date), name, old, f.Now),
                $"success: exported {values.Count} values to the configuration '{name}'"
            );
        });

        Revision Stored(string at) =>
            SaveAs(Revision.None with { Note = $"exported config {name}" }, name, ConfigText.Write(values), at);
    }

    private static AdminVerdict Reset(AdminFacts f) =>
        Change(
            now =>
                AddBackup(
                    MappedSessions.EndWith(SavedConfiguration.Replace(now, KeptByReset(now)), now, f.Now) with
                    {
                        Note = $"reset config {now.Name}",
                    },
                    now.Name,
                    SavedConfiguration.Write(now),
                    f.Now
                ),
            "success: the configuration has been reset; the previous one was saved as a backup"
        );

    /// <summary>
    /// Returns the bans and allow lists, whose removal would open access, and the settings that a new instance has.
    /// </summary>
    private static ImmutableSortedDictionary<string, string> KeptByReset(InstanceState now) =>
        now
            .All.Where(row =>
                InstanceRows.Split(row.Key) switch
                {
                    (AccessBook.Section, var key) => key.Split(':')[0] is "ban" or "allow",
                    (RecycleBin.Section, var key) => key == RecyclePolicy.AllowanceKey,
                    (ViewConfiguration.Section, var key) => key.Split('#')[^1] == SpaceKeys.Lifecycle,
                    _ => false,
                }
            )
            .ToImmutableSortedDictionary(StringComparer.Ordinal);

    private static AdminVerdict ChangeLog(AdminFacts f)
    {
        const int DefaultLines = 10;
        if (f.Word(0) is { Length: > 0 } arg && !Digits.TryParse(arg, out uint _))
            return Refuse(Errno.Invalid, $"'{arg}' is not a valid number of lines");
        var count =
            f.Word(0).Length > 0
                ? (int)Math.Min(uint.Parse(f.Word(0), CultureInfo.InvariantCulture), int.MaxValue)
                : DefaultLines;
        return Look(InstanceRows.Log, rows =>
            AdminVerdict.Say(rows.Values.SelectMany(text => text.Split('\n')).TakeLast(count))
        );
    }

    /// <summary>Reads a saved configuration or backup by name. Fails with ENOENT if there is none.</summary>
    private static AdminVerdict WithSavedConfig(
        string name,
        Func<ImmutableSortedDictionary<string, string>, AdminVerdict> decide
    )
    {
        if (!IsName(name))
            return InvalidName(name);
        return Text(InstanceRows.Saved, () =>
            Text(InstanceRows.Backup, () => Refuse(Errno.NoEntry, $"there is no configuration '{name}'"))
        );

        AdminVerdict Text(string kind, Func<AdminVerdict> otherwise) =>
            Look(InstanceRows.Text + kind + name, rows =>
                rows.GetValueOrDefault(InstanceRows.Text + kind + name) is { } text
                    ? decide(ConfigText.Read(text))
                    : otherwise()
            );
    }

    private static Revision SaveAs(Revision revision, string name, string text, string date) =>
        revision.AndRow(InstanceRows.Saved + name, date).AndRow(InstanceRows.Text + InstanceRows.Saved + name, text);

    private static Revision AddBackup(Revision revision, string name, string text, Instant now)
    {
        var backup = $"{InstanceRows.Backup}{name}-{InstanceRows.Date(now, "yyyyMMddHHmmss")}";
        return revision
            .AndRow(backup, InstanceRows.Date(now, "yyyy-MM-dd HH:mm:ss"))
            .AndRow(InstanceRows.Text + backup, text);
    }

    private static bool IsName(string name) =>
        name.Length is > 0 and <= 128 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');

    private static AdminVerdict InvalidName(string name) =>
        Refuse(
            Errno.Invalid,
            $"'{name}' is not a valid configuration name; use only letters, digits, '.', '-' and '_'"
        );
}
