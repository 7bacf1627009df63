using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>space</c>, which configures spaces and their filesystems and nodes.</summary>
internal static class SpaceVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("space", "define", AdminRight.Root, Define),
        new("space", "set", AdminRight.Root, Set),
        new("space", "rm", AdminRight.Root, Remove),
        new("space", "config", AdminRight.Root, Configure),
        new("space", "quota", AdminRight.Root, f => ConfigureSpace(f, f.Word(0), "quota", f.Word(1))),
        new("space", "status", AdminRight.Administrator, Status),
        new("space", "node-set", AdminRight.Root, SetNodes),
        new("space", "node-get", AdminRight.Administrator, GetNodes),
        new("space", "reset", AdminRight.Root, SpaceReset.Decide),
    ];

    private const int MaxGroups = 65534;

    private static AdminVerdict Define(AdminFacts f)
    {
        var name = f.Word(0);
        var size = f.Word(1);
        var mod = f.Word(2);
        if (!ViewConfigHelpers.IsName(name) || name.Contains('.', StringComparison.Ordinal))
            return Refuse(Errno.Invalid, $"'{name}' is not a valid space name; use letters, digits, '-' and '_'");
        if (!IsCount(size) || !IsCount(mod))
            return Refuse(Errno.Invalid, $"groupsize and groupmod must be numbers from 0 to {MaxGroups}");
        if (name == FsPlaces.Spare && mod is not ("" or "0"))
            return Refuse(Errno.Invalid, "the groupmod of space spare must be 0, because that space has no groups");
        return Change(
            now =>
                ViewConfigHelpers
                    .Set(
                        f,
                        now,
                        ViewConfiguration.Space,
                        name,
                        ViewConfiguration.GroupSizeKey,
                        size.Length > 0 ? size : "0"
                    )
                    .And(
                        ViewConfiguration.Section,
                        Key(f, name, ViewConfiguration.GroupModKey),
                        mod.Length > 0 ? mod : "0"
                    ),
            $"success: defined space '{name}'"
        );
    }

    /// <summary>Turns a space and its groups on or off. Turning it on also turns on its nodes.</summary>
    private static AdminVerdict Set(AdminFacts f)
    {
        var name = f.Word(0);
        var status = f.Word(1);
        if (status is not ("on" or "off"))
            return Refuse(Errno.Invalid, $"space set takes on or off, not '{status}'");
        if (!Exists(f, name))
            return Unknown(name);
        var members = FilesystemsOf(f, name);
        var groups = members
            .Select(h => h.Report.Identity.Group)
            .Concat(f.View.Configuration.Groups.Keys.Where(g => ViewConfiguration.SpaceOf(g) == name))
            .Distinct();
        var nodes = status == "on" ? members.Select(h => h.Report.Identity.Node).Distinct() : [];
        return Change(
            _ =>
            {
                var revision = Revision.Set(
                    ViewConfiguration.Section,
                    Key(f, name, ViewConfiguration.StatusKey),
                    status
                );
                revision = groups.Aggregate(revision, (r, g) =>
                    r.And(
                        ViewConfiguration.Section,
                        ViewConfigHelpers.Key(f, ViewConfiguration.Group, g, ViewConfiguration.StatusKey),
                        status
                    )
                );
                return nodes.Aggregate(revision, (r, n) =>
                    r.And(
                        ViewConfiguration.Section,
                        ViewConfigHelpers.Key(f, ViewConfiguration.Node, n, ViewConfiguration.StatusKey),
                        status
                    )
                );
            },
            $"success: space '{name}' is {status}"
        );
    }

    private static AdminVerdict Remove(AdminFacts f)
    {
        var name = f.Word(0);
        if (!Exists(f, name))
            return Unknown(name);
        if (FilesystemsOf(f, name).Count > 0)
            return Refuse(Errno.Busy, $"space '{name}' still has filesystems");
        var groups = f.View.Configuration.Groups.Keys.Where(g => ViewConfiguration.SpaceOf(g) == name).ToList();
        return Change(
            now =>
                groups.Aggregate(ViewConfigHelpers.Clear(f, now, ViewConfiguration.Space, name), (r, g) =>
                    r.Join(ViewConfigHelpers.Clear(f, now, ViewConfiguration.Group, g))
                ),
            $"success: removed space '{name}'"
        );
    }

    /// <summary>Handles <c>space config SPACE KEY=VALUE</c> and <c>space config rm SPACE KEY</c>.</summary>
    private static AdminVerdict Configure(AdminFacts f)
    {
        if (f.Word(0) == "rm")
            return RemoveKey(f, f.Word(1), f.Word(2));
        var name = f.Word(0);
        var equals = f.Word(1).IndexOf('=', StringComparison.Ordinal);
        if (f.Request.Arguments.Length != 2 || equals < 1)
            return Refuse(Errno.Invalid, "usage: space config SPACE KEY=VALUE, or space config rm SPACE KEY");
        var key = f.Word(1)[..equals];
        var value = f.Word(1)[(equals + 1)..];
        if (key.StartsWith("fs.", StringComparison.Ordinal))
            return ConfigureFilesystems(f, name, key[3..], value);
        if (!key.StartsWith("space.", StringComparison.Ordinal))
            return Refuse(Errno.Invalid, $"'{key}' is not a valid key; it must start with 'space.' or 'fs.'");
        return value == "remove" ? RemoveKey(f, name, key) : ConfigureSpace(f, name, key["space.".Length..], value);
    }

    private static AdminVerdict ConfigureSpace(AdminFacts f, string name, string key, string value)
    {
        if (!Exists(f, name))
            return Unknown(name);
        if (SpaceKeys.Check(key, value) is { } bad)
            return Refuse(bad.Why, bad.Text);
        if (key.StartsWith(ViewConfiguration.AttributePrefix, StringComparison.Ordinal))
        {
            (value, var wrong) = NormalizeAttribute(f, key[ViewConfiguration.AttributePrefix.Length..], value);
            if (wrong is not null)
                return Refuse(wrong.Why, wrong.Text);
        }
        var done = SpaceKeys.IsSwitch(key)
            ? $"success: {key} is {(value == "on" ? "enabled" : "disabled")}!"
            : $"success: defining space {name} as {key}='{value}'";
        var warning = WarningOf(f, name, key, value);
        return Change(
            _ => Revision.Set(ViewConfiguration.Section, Key(f, name, key), SpaceKeys.Stored(key, value)),
            warning.Length == 0 ? [done] : [done, $"warning: {warning}"]
        );
    }

    /// <summary>Returns a warning if the space could not place new files with the new setting, or else "".</summary>
    private static string WarningOf(AdminFacts f, string name, string key, string value)
    {
        var places = key.StartsWith(ViewConfiguration.AttributePrefix, StringComparison.Ordinal)
            ? LayoutPolicy.Places(key[ViewConfiguration.AttributePrefix.Length..])
            : key.StartsWith(ViewConfiguration.PolicyPrefix, StringComparison.Ordinal)
                && LayoutPolicy.Places("sys.forced." + key[ViewConfiguration.PolicyPrefix.Length..]);
        if (!places)
            return "";

        var configuration = f.View.Configuration;
        configuration = configuration with
        {
            Spaces = configuration.Spaces.SetItem(name, configuration.SpaceKeys(name).SetItem(key, value)),
        };
        var attributes = SpaceAttributes.Over(
            ImmutableSortedDictionary<string, string>.Empty,
            configuration.Attributes(name)
        );
        var spaces = ViewRules.SpaceFacts(
            f.View with
            {
                Configuration = configuration,
            },
            f.Now,
            f.Settings.OfflineAfter
        );
        var question = new LayoutQuestion(
            f.Settings.UsualIn(f.View) with
            {
                Space = name,
            },
            RequestOptions.None,
            attributes,
            spaces,
            MayPass: false
        );
        return LayoutWarning.Explain(question, ViewRules.Candidates(f.View, f.Now, f.Settings.OfflineAfter));
    }

    /// <summary>
    /// Converts an attribute to its stored form, with numeric ids in ACLs. Fails with EINVAL if it is not valid for a
    /// directory.
    /// </summary>
    private static (string Stored, Refusal? Refusal) NormalizeAttribute(AdminFacts f, string key, string value)
    {
        var isRule = key is EntryAcl.SysKey or EntryAcl.UserKey;
        var sign = value[0] == '|' || (isRule && value[0] is '<' or '>') ? value[..1] : "";
        var text = value[sign.Length..];
        if (isRule)
            text = AclText.Numbered(text, f.Users.Uid, f.Users.Gid);
        return (sign + text, AttributeRules.Check(key, text));
    }

    private static AdminVerdict RemoveKey(AdminFacts f, string name, string key)
    {
        if (!Exists(f, name))
            return Unknown(name);
        var plain = key.StartsWith("space.", StringComparison.Ordinal) ? key["space.".Length..] : key;
        return Change(
            now =>
                now[ViewConfiguration.Section, Key(f, name, plain)] is null
                    ? Revision.Refuse(Errno.NoEntry, $"space '{name}' has no key '{plain}'")
                    : Revision.Remove(ViewConfiguration.Section, Key(f, name, plain)),
            $"success: removed '{plain}' from space {name}"
        );
    }

    private static AdminVerdict ConfigureFilesystems(AdminFacts f, string name, string key, string value)
    {
        if (!Exists(f, name))
            return Unknown(name);
        var members = FilesystemsOf(f, name);
        foreach (var member in members)
            if (FsKeys.Check(key, value, member) is { } bad)
                return Refuse(bad.Why, bad.Text);
        if (FsKeys.Check(key, value, null) is { } wrong)
            return Refuse(wrong.Why, wrong.Text);
        return Change(
            _ => members.Aggregate(Revision.None, (r, member) => r.Join(FsKeys.Set(member, key, value))),
            $"success: defining filesystems of space {name} as {key}='{value}'"
        );
    }

    private static AdminVerdict Status(AdminFacts f)
    {
        var name = f.Word(0);
        if (!Exists(f, name))
            return Unknown(name);
        var values = SpaceDefaults.Under(f.View.Configuration.SpaceKeys(name)).SetItem("name", name);
        return Rows(
            [values.Aggregate(AdminRecord.Empty, (record, v) => record.Add(v.Key, v.Value))],
            ViewConfigHelpers.Banner("Space Variables").Concat(values.Select(v => $"{v.Key, -32} := {v.Value}"))
        );
    }

    private static AdminVerdict SetNodes(AdminFacts f)
    {
        var name = f.Word(0);
        var key = f.Word(1);
        var value = f.Word(2);
        if (!Exists(f, name))
            return Unknown(name);
        if (!ViewConfigHelpers.IsName(key))
            return Refuse(Errno.Invalid, $"'{key}' is not a valid key");
        var nodes = Nodes(f, name);
        return Change(
            _ =>
                nodes.Aggregate(Revision.None, (r, n) =>
                    r.And(ViewConfiguration.Section, ViewConfigHelpers.Key(f, ViewConfiguration.Node, n, key), value)
                ),
            $"success: set '{key}' for {nodes.Count} nodes"
        );
    }

    private static AdminVerdict GetNodes(AdminFacts f)
    {
        var name = f.Word(0);
        var key = f.Word(1);
        if (!Exists(f, name))
            return Unknown(name);
        var values = Nodes(f, name)
            .Select(n => (Node: n, Value: f.View.Configuration.NodeKeys(n).GetValueOrDefault(key, "")))
            .ToList();
        var isOne = values.Select(v => v.Value).Distinct().Count() == 1;
        return Say(isOne ? [$"*:={values[0].Value}"] : values.Select(v => $"{v.Node}:={v.Value}"));
    }

    private static List<ViewState.Heard> FilesystemsOf(AdminFacts f, string space) =>
        [.. f.View.Filesystems.Values.Where(h => h.Report.Identity.Space == space)];

    private static List<string> Nodes(AdminFacts f, string space) =>
        [.. FilesystemsOf(f, space).Select(h => h.Report.Identity.Node).Distinct().Order(StringComparer.Ordinal)];

    /// <summary>Checks whether a space is configured or has filesystems. The default space always exists.</summary>
    internal static bool Exists(AdminFacts f, string name) =>
        name == LayoutPolicy.DefaultSpace
        || f.View.Configuration.Spaces.ContainsKey(name)
        || f.View.Filesystems.Values.Any(h => h.Report.Identity.Space == name);

    internal static AdminVerdict Unknown(string name) => Refuse(Errno.NoEntry, $"there is no space '{name}'");

    private static string Key(AdminFacts f, string space, string key) =>
        ViewConfigHelpers.Key(f, ViewConfiguration.Space, space, key);

    private static bool IsCount(string text) => text.Length == 0 || Digits.TryParse(text, out int n) && n <= MaxGroups;
}
