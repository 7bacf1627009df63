namespace Eos.Host.XRootD.Commands;

/// <summary>Translates key-value <c>vid</c> commands to command line arguments.</summary>
internal static class KeyedVidCommands
{
    /// <summary>The pattern that matches every name authenticated by a protocol.</summary>
    private const string AnyNamePattern = "<pwd>";

    public static CommandArguments Parse(CommandKeys keys)
    {
        var verb = keys["mgm.subcmd"];
        return verb switch
        {
            "ls" => KeyedCommands.WithLetters(new("vid", "ls"), keys["mgm.vid.option"], "ugsUGyaNln"),
            "rm" => Remove(keys["mgm.vid.key"]),
            "set" => Set(keys),
            _ => throw KeyedCommands.Unknown("vid", verb),
        };
    }

    /// <summary>Translates <c>vid rm</c>. Clients disable a protocol by removing its wildcard mapping.</summary>
    private static CommandArguments Remove(string key) =>
        key.IndexOf($":\"{AnyNamePattern}\":", StringComparison.Ordinal) is var end and > 0
            ? new CommandArguments("vid", "disable").Text(key[..end], "")
            : new CommandArguments("vid", "rm").Text(key, "the key");

    private static CommandArguments Set(CommandKeys keys)
    {
        var what = keys["mgm.vid.cmd"];
        return what switch
        {
            "geotag" => new CommandArguments("vid", "set")
                .Text(what, "")
                .Text(keys["mgm.vid.key"]["geotag:".Length..], "the address")
                .Text(keys["mgm.vid.geotag"], "the tag"),
            "membership" => Membership(keys),
            "map" => Map(keys),
            "publicaccesslevel" => new CommandArguments("vid", what).Text(keys["mgm.vid.level"], "the level"),
            "tokensudo" => new CommandArguments("vid", what).Text(keys["mgm.vid.tokensudo"], "the level"),
            _ => throw KeyedCommands.Unknown("vid set", what),
        };
    }

    private static CommandArguments Membership(CommandKeys keys)
    {
        var args = new CommandArguments("vid", "set")
            .Text("membership", "")
            .Text(keys["mgm.vid.source.uid"], "the user");
        if (keys["mgm.vid.target.sudo"] is { Length: > 0 } sudo)
            return args.Text(sudo == "true" ? "+sudo" : "-sudo", "");
        return keys["mgm.vid.target.uid"] is { Length: > 0 } users
            ? args.Text("-uids", "").Text(users, "")
            : args.Text("-gids", "").Text(keys["mgm.vid.target.gid"], "users or groups");
    }

    /// <summary>Translates <c>vid set map</c>, which clients also use to enable a protocol or add a gateway.</summary>
    private static CommandArguments Map(CommandKeys keys)
    {
        var way = keys["mgm.vid.auth"];
        var pattern = keys["mgm.vid.pattern"];
        if (pattern == AnyNamePattern)
            return new CommandArguments("vid", "enable").Text(way, "the protocol");
        var args = new CommandArguments("vid", "set")
            .Text("map", "")
            .Text(way.Length > 0 ? $"-{way}" : "", "the protocol")
            .Text(pattern, "the pattern");
        foreach (var half in new[] { "uid", "gid" })
            if (keys[$"mgm.vid.{half}"] is { Length: > 0 } id)
                args.Text($"v{half}:{id}", "");
        return args;
    }
}
