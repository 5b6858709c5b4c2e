using Tenet.Foundation.Randomness;
using Tenet.Foundation.Text;

namespace Tenet.Foundation.Tests.Text;

public class ByteTextTests
{
    [Fact]
    public void Any_bytes_come_back_and_different_ones_are_different_strings()
    {
        SeededRandom random = new(4711);
        byte[] likely = [0, (byte)'a', 0x80, 0xbf, 0xc3, 0xa4, 0xe2, 0x82, 0xac, 0xed, 0xa0, 0xb3, 0xef, 0xbd, 0xf0, 0x9f, 0x98, 0x80, 0xf4, 0xff];
        Dictionary<string, string> seen = [];
        for (int i = 0; i < 20_000; i++)
        {
            byte[] bytes = new byte[random.Next(7)];
            for (int at = 0; at < bytes.Length; at++)
                bytes[at] = likely[random.Next(likely.Length)];
            string text = ByteText.Decode(bytes);
            Assert.Equal(bytes, ByteText.Encode(text));
            string hex = Convert.ToHexString(bytes);
            Assert.Equal(hex, seen.TryAdd(text, hex) ? hex : seen[text]);
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("Müller")]
    [InlineData("😀 \uFFFD 漢")]
    public void Valid_text_is_itself(string text)
    {
        Assert.Equal(System.Text.Encoding.UTF8.GetBytes(text), ByteText.Encode(text));
        Assert.Equal(text, ByteText.Decode(ByteText.Encode(text)));
    }

    [Fact]
    public void A_lone_surrogate_is_not_encoded_as_an_ASCII_byte() => Assert.Equal("\uFFFD"u8, ByteText.Encode("\uDC41"));
}
