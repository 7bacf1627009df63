namespace Eos.Host.XRootD.Commands;

/// <summary>Translates key-value <c>quota</c> commands to command line arguments.</summary>
internal static class KeyedQuotaCommands
{
    public static CommandArguments Parse(CommandKeys keys)
    {
        var verb = keys["mgm.subcmd"];
        var args = verb == "lsuser" ? new CommandArguments("quota") : new CommandArguments("quota", verb);
        args.Option("-p", CommandArguments.ValidatePath(keys.Path("mgm.quota.space")));
        if (verb is "ls" or "set" or "rm")
            args.Option("-u", keys["mgm.quota.uid"]).Option("-g", keys["mgm.quota.gid"]);
        return verb switch
        {
            "lsuser" => args.Flag("-m", keys["mgm.quota.format"] == "m"),
            "ls" => args.Flag("-m", keys["mgm.quota.format"] == "m").Flag("-n", keys["mgm.quota.printid"] == "n"),
            "set" => args.Option("-v", keys["mgm.quota.maxbytes"]).Option("-i", keys["mgm.quota.maxinodes"]),
            "rm" => args.Flag("-v", keys["mgm.quota.type"] == "volume").Flag("-i", keys["mgm.quota.type"] == "inode"),
            "rmnode" => args.Flag("--really-want"),
            _ => throw KeyedCommands.Unknown("quota", verb),
        };
    }
}
