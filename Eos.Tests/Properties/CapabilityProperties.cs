using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Properties;

public class CapabilityProperties
{
    private static readonly Instant Now = new(1_700_000_000_000_000_000);
    private static readonly CapabilityKey Old = new(7, [.. Enumerable.Range(0, 32).Select(i => (byte)i)]);
    private static readonly CapabilityKey Young = new(8, [.. Enumerable.Range(0, 32).Select(i => (byte)(i * 7))]);
    private static readonly CapabilityKeys Keys = new(Young, Old);

    [Fact]
    public void A_signed_capability_opens_to_the_same_value()
    {
        Seeds.ForAll(500, first: 0, random =>
        {
            var capability = Any(random);
            foreach (var key in new[] { Old, Young })
            {
                var check = SignedCapability.Open(SignedCapability.Sign(capability, key), Keys, Now);
                Assert.Null(check.Refusal);
                Assert.Equal(capability, check.Capability);
            }
        });
    }

    [Fact]
    public void Any_changed_removed_or_added_character_is_rejected()
    {
        const string alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.=%/+ ~";
        Seeds.ForAll(1, first: 5, random =>
        {
            for (var round = 0; round < 20; round++)
            {
                var text = SignedCapability.Sign(Any(random), Young);
                for (var i = 0; i < text.Length; i++)
                {
                    var other = alphabet[random.Next(alphabet.Length)];
                    if (other != text[i])
                        Refused(text[..i] + other + text[(i + 1)..]);
                    Refused(text[..i] + (char)(text[i] ^ 1 << random.Next(0, 8)) + text[(i + 1)..]);
                    Refused(text.Remove(i, 1));
                    Refused(text.Insert(i, other.ToString()));
                }
            }
        });

        void Refused(string forged) =>
            Assert.Equal(Errno.NotPermitted, SignedCapability.Open(forged, Keys, Now).Refusal?.Why);
    }

    [Fact]
    public void Garbage_is_rejected_without_an_exception()
    {
        Seeds.ForAll(1, first: 6, random =>
        {
            for (var i = 0; i < 2000; i++)
            {
                var bytes = new byte[random.Next(0, 200)];
                random.NextBytes(bytes);
                var text = i % 2 == 0 ? Convert.ToBase64String(bytes) : new string([.. bytes.Select(b => (char)b)]);
                Assert.NotNull(SignedCapability.Open(i % 3 == 0 ? $"8.{text}.{text}" : text, Keys, Now).Refusal);
            }
        });
    }

    [Fact]
    public void A_capability_expires_exactly_at_its_expiry_time()
    {
        Seeds.ForAll(1, first: 9, random =>
        {
            var capability = Any(random);
            var text = SignedCapability.Sign(capability, Young);
            Assert.NotNull(
                SignedCapability.Open(text, Keys, new Instant(capability.Grant.Expires.Nanoseconds - 1)).Capability
            );
            Assert.Equal(Errno.KeyExpired, SignedCapability.Open(text, Keys, capability.Grant.Expires).Refusal?.Why);
        });
    }

    [Fact]
    public void A_capability_is_rejected_after_two_key_rotations()
    {
        Seeds.ForAll(1, first: 10, random =>
        {
            var text = SignedCapability.Sign(Any(random), Old);
            var third = new CapabilityKey(9, [.. Enumerable.Repeat((byte)3, 32)]);
            Assert.Equal(
                Errno.NotPermitted,
                SignedCapability.Open(text, new CapabilityKeys(third, Young), Now).Refusal?.Why
            );
        });
    }

    [Fact]
    public void A_capability_allows_only_its_operation()
    {
        Seeds.ForAll(1, first: 11, random =>
        {
            var capability = Any(random) with { Operation = CapabilityOperation.Read };
            Assert.Null(SignedCapability.Compare(capability, CapabilityOperation.Read));
            Assert.Equal(Errno.AccessDenied, SignedCapability.Compare(capability, CapabilityOperation.Write)?.Why);
        });
    }

    [Fact]
    public void A_capability_needs_no_escaping_in_a_URL()
    {
        Seeds.ForAll(50, first: 0, random =>
        {
            var text = SignedCapability.Sign(Any(random), Young);
            Assert.Equal(text, Uri.EscapeDataString(text));
        });
    }

    private static Capability Any(Random random) =>
        new(
            (CapabilityOperation)random.Next(1, 4),
            new OpenId(
                new OpId(random.Next(3) == 0 ? Guid.Empty : new Guid(Number(random).ToString("x32")), Number(random))
            ),
            new FileId(Number(random)),
            new DirectoryId(Number(random)),
            string.Concat(Enumerable.Repeat("/a é\t", random.Next(0, 20))),
            [
                .. Enumerable
                    .Range(0, random.Next(0, 4))
                    .Select(_ => new ReplicaPlace(new FsId((uint)random.Next(1, 65535)), "höst", random.Next(65536))),
            ],
            new CapabilityContent(
                new LayoutId((uint)random.NextInt64(0, uint.MaxValue)),
                new Checksum((ChecksumType)random.Next(1, 10), random.Next(2) == 0 ? "" : "0a1b2c3d"),
                random.Next(3) switch
                {
                    0 => null,
                    1 => 0,
                    _ => Number(random),
                },
                Number(random),
                Number(random),
                Number(random)
            ),
            new CapabilityGrant(
                (uint)random.Next(),
                (uint)random.Next(),
                Now + TimeSpan.FromSeconds(random.Next(1, 100_000))
            )
        );

    private static ulong Number(Random random) =>
        random.Next(3) switch
        {
            0 => 0,
            1 => (ulong)random.Next(),
            _ => (ulong)random.NextInt64() << 1,
        };
}
