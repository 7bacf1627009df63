namespace Eos.Host.Http;

/// <summary>What one device has stored for a key.</summary>
/// <param name="SeenAt">When the entry was last recorded as existing, in Unix nanoseconds.</param>
/// <param name="Text">Null if the device no longer has the entry, although another device does.</param>
internal sealed record DeviceValue(string Device, long SeenAt, string? Text)
{
    /// <summary>The time of a value that no other device inherits.</summary>
    public const long NeverSeen = 0;
}

/// <summary>
/// The values that all devices of a user have for one key, as one of them sees them. A laptop can change its password
/// at any time, and then looks like another device. So it may have whatever another device has seen more recently.
/// </summary>
internal sealed record DeviceRow(string Key, string Device, IReadOnlyList<DeviceValue> Values)
{
    public string? Own => Values.FirstOrDefault(value => value.Device == Device && value.Text is not null)?.Text;

    public IEnumerable<DeviceValue> Others => Values.Where(value => value.Device != Device);

    /// <summary>The values of the devices that have seen the entry after this one.</summary>
    public IEnumerable<string> Newer =>
        Others.Where(value => value.SeenAt > OwnSeenAt).Select(value => value.Text).OfType<string>();

    /// <summary>The values that may describe this device's copy, its own first.</summary>
    public IEnumerable<string> Candidates => Own is { } own ? Newer.Prepend(own) : Newer;

    public long SeenAt => Values.Max(value => value.SeenAt);

    public long OwnSeenAt =>
        Values.Where(value => value.Device == Device).Max(value => (long?)value.SeenAt) ?? DeviceValue.NeverSeen;
}
