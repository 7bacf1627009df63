namespace Eos.Tests.Unit.Growth;

/// <summary>The commands, console pages and services that are not in <see cref="GrowthTable"/>, by reason.</summary>
internal static class GrowthExemptions
{
    /// <summary>These commands change something, and list nothing.</summary>
    private const string Changes = """
        access allow, ban, rm, set, stallhosts, unallow, unban
        backup
        backup adopt, forget, load, report, stage, verify, versions
        config export, load, replicas, reset
        console link, login, logout
        convert config, file
        debug set
        encryption lift, require
        file grab, lock, purge, unlock
        fs add, boot, clone, config, dropdeletion, dropfiles, dropghosts, mv, number, retire, rm
        fsck clean_orphans, config, repair
        fusex dropcaps, evict
        geosched disabled
        group rm, set
        io disable, enable, shaping config set, shaping disable, shaping enable, shaping policy rm
        io shaping policy set
        key retire, rotate
        login accept, begin, bind, change, count
        macaroon
        map link, unlink
        mirror add, demote, follow, pause, peer, promote, resume, rm, set, verify
        motd set
        network copies, plain, protect-redis, realms
        node config, drain, forget, proxygroupadd, proxygroupclear, proxygrouprm, replace, resume, rm, set
        node token, txgw
        ns cache drop, cache drop-single-container, cache drop-single-file, cache set, compact, drain
        ns recompute_quotanode, recompute_tree_size, reserve-ids, salvage, tracker clear, update_quotanode
        password new, rm
        permissions posix
        qdb add, demote, lead, promote, rm
        quota buckets, rm, rmnode, set
        recycle clean, config, keep, project
        route link, unlink
        service clear, config, release
        share add, leave, resume, rm
        site home
        snapshot allowance, apply, create, disable, enable, exclude, include, keep, lock, mkdir, pause, purge
        snapshot replace, resume, rm, schedule
        space config, define, node-set, quota, reset, rm, set
        sso disable, enable, rebind, unbind
        team add, join, leave, link, rm, unlink
        token
        tree add, notify, rm, watch
        upgrade finish
        user add, enable, end-session, invite, logout, revoke, rm, set
        vid add, anonymous, disable, enable, publicaccesslevel, remove, rm, set, tokensudo
        webhook add, rm
        """;

    /// <summary>These commands report on nodes, disks, sessions or counters, and read no directory.</summary>
    private const string NodeReports = """
        backup ls, scope, status
        debug get
        encryption status
        fs status
        fsck stat
        fusex caps, ls
        geosched show
        health all, drain, nodes, placement
        inspector
        io history, ns, report, shaping config ls, shaping ls, shaping policy ls, shaping pressure ls
        io stat
        key status
        node status
        ns compact status, stat, tracker
        preview restart, storage
        qdb ls
        rtlog
        service ls, status
        site ls
        space groupbalancer, groupdrainer, node-get, status
        upgrade status
        who
        """;

    /// <summary>These commands read one entry, or a table that an administrator writes by hand.</summary>
    private const string Lookups = """
        console status
        login due, hash, invited
        map ls
        member
        mirror check
        motd
        network status
        ns behaviour, mutex
        permissions compare
        preview handover, home, layout, link, move, open, quota, restore, revoke
        route ls
        s3 trust
        share link
        snapshot check, compare, fits
        space usage
        webhook ls
        """;

    /// <summary>These commands read one page of an index for each part, and need real disks to fill it.</summary>
    private const string IndexPages = """
        backup accounts, list
        fs dumpmd, risk
        fsck strays
        health files
        service queue
        """;

    /// <summary>These pages show one of the reports above, or only repeat a measured command.</summary>
    private const string ReportPages = """
        /backups /backups/contents
        /bans /busiest /disks /health /health/files /health/log /load/day /load/hour /mappings /members
        /mirrors /s3/trust /services /services/status /session /session/clients /session/methods /spaces /upgrade
        /bin/empty/preview /bin/purged /credentials/revoke/preview /disks/drain/preview /upgrade/drain/preview /usage
        """;

    /// <summary>These pages read one entry or directory, or the tree that the caller names.</summary>
    private const string EntryPages = """
        /files/archive /files/contents /files/info /files/object-versions /files/search /files/versions
        /bin/purge/preview /bins/purge/preview /quota/set/preview /teams/remove/preview /users/remove/preview
        /bin/restore/preview /files/revert/plan /shares/private /shares/before-link
        """;

    /// <summary>These services work disk by disk; <c>LargeViewTests</c> measures how they plan.</summary>
    private const string DiskServices = """
        FilesystemBalancer FilesystemDrain FsckService GeoBalancer GroupBalancer GroupDrain ScanActor
        """;

    /// <summary>These actors react to events, follow a queue or an index, or start the work of others.</summary>
    private const string Actors = """
        AuditLog ClockWatch CondenseWalk DeletionWatch HealthWatch IndexWaker JobRunner LossWatch ProcMaker
        RecycleCleaner RouteWatch StripeKeeper SweepOrders TapeNoticeRelay TreeService UpkeepActor WorkflowEngine
        """;

    public static IEnumerable<string> All =>
        [
            .. new[] { Changes, NodeReports, Lookups, IndexPages }.SelectMany(CommandsIn),
            .. new[] { ReportPages, EntryPages, DiskServices, Actors }.SelectMany(NamesIn),
        ];

    /// <summary>A line is a noun alone, or a noun and its verbs.</summary>
    private static IEnumerable<string> CommandsIn(string text) =>
        from line in text.Split('\n')
        let parts = line.Split(' ', 2)
        from verb in (parts.ElementAtOrDefault(1) ?? "").Split(", ")
        select $"{parts[0]} {verb}".TrimEnd();

    private static IEnumerable<string> NamesIn(string text) => text.Split(' ', '\n');
}
