using System.Collections.Immutable;
using System.Security.Cryptography;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>A report that a command has computed as a whole for the user with the uid.</summary>
internal sealed record HeldReport(uint Uid, ImmutableArray<AdminRecord> Records, ImmutableArray<string> Lines)
{
    public int Rows => Records.Length + Lines.Length;
}

/// <summary>
/// Keeps long reports while their clients fetch the parts, so that each is computed once. A report that is missing is
/// computed again. Thread-safe.
/// </summary>
internal sealed class HeldReports(IClock clock)
{
    /// <summary>The max number of rows of all reports. The newest report stays even if it has more.</summary>
    public const int MaxRows = 200_000;

    /// <summary>The time that a client has to request the next part.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private const int MaxReports = 64;

    /// <summary>The reports, with the least recently used first.</summary>
    private readonly List<(string Cursor, HeldReport Report, Instant Until)> _held = [];

    /// <summary>Returns the user's report with the cursor, or null. Also drops the reports that have expired.</summary>
    public HeldReport? Find(string cursor, uint uid)
    {
        lock (_held)
        {
            _held.RemoveAll(one => one.Until <= clock.Now);
            return _held.Find(one => one.Cursor == cursor && one.Report.Uid == uid).Report;
        }
    }

    /// <summary>Keeps a report for another <see cref="Lifetime"/>, and returns its cursor.</summary>
    /// <param name="cursor">The request's cursor, which stays valid if it is that of a held report.</param>
    public string Hold(string cursor, HeldReport report)
    {
        lock (_held)
        {
            // A cursor is random, so that a user's token cannot read what a login of the same user has listed.
            if (!Release(cursor, report.Uid))
                cursor = RandomNumberGenerator.GetHexString(32, true);
            _held.Add((cursor, report, clock.Now + Lifetime));
            while (_held.Count > MaxReports || (_held.Count > 1 && _held.Sum(one => one.Report.Rows) > MaxRows))
                _held.RemoveAt(0);
            return cursor;
        }
    }

    /// <summary>Drops the user's report with the cursor. Returns false if there is none.</summary>
    public bool Release(string cursor, uint uid)
    {
        lock (_held)
            return _held.RemoveAll(one => one.Cursor == cursor && one.Report.Uid == uid) > 0;
    }
}
